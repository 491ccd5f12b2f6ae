package tree

import (
	"fmt"
	"path"
	"reflect"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

// undoScene is a tree with queues and settings, whose clients write no data twice. So data identifies a write.
type undoScene struct {
	*rapid.T
	tree   *Tree
	client *client
	writes int
}

var sceneACLs = [][]ACL{
	everybody, everybody, everybody, {{Read, anyone}}, {{All, Identity{"sasl", "ann"}}}, {{All, Identity{"sasl", "bob"}}},
}

// drawData returns new data. A few large znodes fill a step.
func (s *undoScene) drawData() string {
	s.writes++
	return fmt.Sprint(s.writes, strings.Repeat(" ", rapid.SampledFrom([]int{0, 0, 0, 0, 0, GraftBytesMax}).Draw(s.T, "padding")))
}

func (s *undoScene) drawCreate(name string, flags Flags) Operation {
	return Operation{Op: Create, Path: name, Flags: flags, Data: s.drawData(), ACL: rapid.SampledFrom(sceneACLs).Draw(s.T, "acl")}
}

func (s *undoScene) deleteAll(top string) {
	for _, z := range slices.Backward(slices.Collect(s.tree.Znodes())) {
		if isWithin(z.Path, top) {
			s.client.do(at(Delete, z.Path))
		}
	}
}

func (s *undoScene) produce() {
	for _, parent := range []string{"/app", "/app/queue"} {
		s.client.do(Operation{Op: rapid.SampledFrom([]Op{Create, CreateContainer}).Draw(s.T, "kind"), Path: parent, ACL: everybody})
	}
	jobs := multi()
	for _, prefix := range rapid.SliceOfN(rapid.SampledFrom([]string{"b-", "b-", "a-"}), 1, 3).Draw(s.T, "prefixes") {
		jobs.Parts = append(jobs.Parts, s.drawCreate("/app/queue/"+prefix, PersistentSequential))
	}
	done := s.client.do(jobs).Result
	if queue, _ := s.tree.Znode("/app/queue"); done.Failed() && queue.Session == 0 && queue.Path != "" && done.Parts[0].Code != NoNode {
		s.Fatalf("a producer gets %+v", done)
	}
	if len(done.Parts) > 0 && !done.Failed() && rapid.Bool().Draw(s.T, "has a child") {
		s.client.do(s.drawCreate(done.Parts[0].Path+"/part", Persistent))
	}
}

func (s *undoScene) work(most int) {
	for range rapid.IntRange(0, most).Draw(s.T, "requests") {
		names := []string{"/app", "/app/queue", "/app/setting", "/app/setting/below"}
		name := rapid.SampledFrom(names).Draw(s.T, "name")
		for z := range s.tree.Znodes() {
			if isWithin(z.Path, "/app") {
				names = append(names, z.Path)
			}
		}
		switch existing := rapid.SampledFrom(names).Draw(s.T, "existing"); rapid.IntRange(0, 9).Draw(s.T, "request") {
		case 5, 6:
			s.client.do(s.drawCreate(name, rapid.SampledFrom([]Flags{Persistent, Persistent, Ephemeral}).Draw(s.T, "flags")))
		case 7:
			s.deleteAll(existing)
		case 8:
			if _, number := splitSequence(existing); number < 0 { // Written jobs of one multi could not be told apart.
				s.client.do(Operation{Op: SetData, Path: existing, Data: s.drawData(), Version: -1})
			}
		case 9:
			s.client.do(Operation{Op: SetACL, Path: existing, ACL: rapid.SampledFrom(sceneACLs).Draw(s.T, "acl"), Version: -1})
		default:
			s.produce()
		}
	}
}

func isAsProtected(acl, other []ACL) bool {
	for _, user := range []string{"ann", "bob", "eve"} {
		for _, wanted := range []Permissions{Read, Write} {
			has, _ := packACL(acl).Allows(wanted, []Identity{{"sasl", user}})
			if had, _ := packACL(other).Allows(wanted, []Identity{{"sasl", user}}); has && !had {
				return false
			}
		}
	}
	return true
}

// step executes a step on a copy that has travelled as a snapshot, and checks that it takes nothing from the tree.
func (s *undoScene) step(backup []Znode, choices Choices) []GraftChange {
	joined, err := s.tree.JoinSnapshot(s.tree.SplitSnapshot(s.tree.Snapshot(), 1<<20))
	if err != nil {
		s.Fatal(err)
	}
	s.tree.Restore(joined)
	before := slices.Collect(s.tree.Znodes())
	_, changes := s.tree.AdvanceGraft(AdvanceGraft{})
	invariants(s.T, s.tree)
	if s.tree.Staged.Result.IsRefused && !reflect.DeepEqual(before, slices.Collect(s.tree.Znodes())) {
		s.Fatalf("a refused undo has changed the tree: %+v", changes)
	}
	for _, old := range before {
		got, _ := s.tree.Znode(old.Path)
		isInBackup := slices.ContainsFunc(backup, func(z Znode) bool { return z.Czxid == old.Czxid && z.Path == old.Path })
		_, number := splitSequence(old.Path)
		isAgreed := choices.Decide(old.Path) == GraftReverts && old.Session == 0
		mayChange := number < 0 && (isAgreed || isInBackup || old.Data == "" || old.Version > 0 && path.Base(old.Path) == "part")
		if got.Czxid != old.Czxid || got.Data != old.Data && !mayChange || !isAsProtected(got.ACL, old.ACL) && !isAgreed {
			s.Fatalf("%s has lost its data or protection: %+v", old.Path, changes)
		}
	}
	return changes
}

// undo restores /app while the clients work. It returns each znode with data as the steps have left it.
func (s *undoScene) undo(backup []Znode, choices Choices, requests int) (seen map[string]Znode, changes []GraftChange) {
	s.tree.Apply(StageGraft{ID: s.tree.Staged.ID + 1, Root: "/app", Part: 1, Last: true, Nodes: backup, SparesNewer: true, Choices: choices})
	seen = map[string]Znode{}
	for s.tree.Staged.Phase == GraftApplying {
		s.work(requests)
		changes = append(changes, s.step(backup, choices)...)
		paths := map[string]string{}
		for z := range s.tree.Znodes() {
			if _, number := splitSequence(z.Path); number >= 0 && paths[z.Data] != "" {
				s.Fatalf("%s duplicates %s: %+v", z.Path, paths[z.Data], changes)
			}
			paths[z.Data], seen[z.Data] = z.Path, z
		}
	}
	return seen, changes
}

// checkReturned checks a quiet tree after an undo without --keep. before has the data that was there already.
func (s *undoScene) checkReturned(backup []Znode, seen map[string]Znode, before map[string]bool) {
	backup = slices.Clone(backup)
	slices.SortStableFunc(backup, func(a, b Znode) int {
		_, first := splitSequence(a.Path)
		_, second := splitSequence(b.Path)
		return int(first - second)
	})
	latest := int64(-1)
	for _, z := range backup {
		got := seen[z.Data]
		if z.Data == "" {
			continue
		}
		if !isAsProtected(got.ACL, z.ACL) {
			s.Fatalf("%s has returned with the ACL %v", z.Path, got.ACL)
		}
		if _, number := splitSequence(got.Path); number >= 0 && !before[z.Data] {
			if number <= latest {
				s.Fatalf("%s has returned out of order, as %s", z.Path, got.Path)
			}
			latest = number
		}
		parent := backup[slices.IndexFunc(backup, func(p Znode) bool { return p.Path == path.Dir(z.Path) })]
		if parent.Data != "" && seen[parent.Data].Path != path.Dir(got.Path) {
			s.Fatalf("%s has returned as %s, away from its parent", z.Path, got.Path)
		}
	}
}

// Whatever clients do before and between its steps, an undo takes nothing from them without agreement, and duplicates no
// job. If it succeeds, everything has returned.
func TestUndoLosesNoWrite(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := undoScene{T: t, tree: New()}
		s.client = openSession(s.tree, Identity{Scheme: superScheme})
		var backups [][]Znode
		for range rapid.IntRange(1, 4).Draw(t, "undos") {
			s.work(8)
			backups = append(backups, slices.DeleteFunc(persistentZnodes(s.tree), func(z Znode) bool { return !IsNeededFor(z.Path, "/app") }))
			s.deleteAll(rapid.SampledFrom([]string{"/app/queue", "/app", "/none"}).Draw(t, "mistake"))
			s.work(4)
			backup := rapid.SampledFrom(backups).Draw(t, "backup")
			choices := rapid.SampledFrom([]Choices{{}, {Overwrite: []string{"/app"}}, {Overwrite: []string{"/"}, Keep: []string{"/app/setting"}}}).Draw(t, "choices")
			requests, before := rapid.SampledFrom([]int{0, 3}).Draw(t, "load"), map[string]bool{}
			for z := range s.tree.Znodes() {
				before[z.Data] = true
			}
			seen, changes := s.undo(backup, choices, requests)
			if result := s.tree.Staged.Result; result.Conflicts > 0 {
				if !result.IsRefused {
					t.Fatalf("the undo has stopped halfway: %+v", changes)
				}
				continue
			}
			for _, z := range backup {
				if seen[z.Data].Path == "" && choices.Decide(z.Path) != GraftKeeps {
					t.Fatalf("%s has not returned: %+v", z.Path, changes)
				}
			}
			if requests == 0 && choices.Keep == nil {
				s.checkReturned(backup, seen, before)
				if _, again := s.undo(backup, Choices{}, 0); len(again) > 0 {
					t.Fatalf("after %+v, a second undo does %+v", changes, again)
				}
			}
		}
	})
}

func TestWriteThatWouldMakeAConflictWaitsForTheUndo(t *testing.T) {
	tree := New()
	c := openSession(tree)
	backup := []Znode{{Path: "/a"}, {Path: "/a/first", Data: strings.Repeat(" ", GraftBytesMax)}, {Path: "/a/second", Data: "old"}}
	tree.Apply(StageGraft{ID: 1, Root: "/a", Part: 1, Last: true, Nodes: backup, SparesNewer: true})
	tree.Apply(AdvanceGraft{})
	if early, other := c.do(create("/a/second", 0)), c.do(create("/a/third", 0)); early.Needs == 0 || other.Needs > 0 || other.Result.Failed() {
		t.Errorf("between two steps, the writes get %+v and %+v", early, other)
	}
	status := tree.Apply(AdvanceGraft{}).(GraftStatus)
	if again := c.do(create("/a/second", 0)); status.Result != (GraftResult{Created: 3}) || again.Result.Code != NodeExists {
		t.Errorf("the undo ends with %+v, and the write with %+v", status, again)
	}
}

func TestUndoReconcilesWhatIsInTheWay(t *testing.T) {
	ann := []ACL{{All, Identity{"sasl", "ann"}}}
	backup := []Znode{{Path: "/a", Data: "old", ACL: ann, Czxid: 1 << 50, Creates: 1}, {Path: "/a/1700000000", Czxid: 1 << 50}}
	equal := Operation{Op: CreateContainer, Path: "/a", Data: "old", ACL: everybody}
	withACL := func(permissions Permissions, user string) Operation {
		return Operation{Op: Create, Path: "/a", Data: "old", ACL: []ACL{{permissions, Identity{"sasl", user}}}}
	}
	for name, c := range map[string]struct {
		newer   Operation
		choices Choices
		want    string
	}{
		"equal":                 {equal, Choices{}, "revert /a [acl kind];create /a/1700000000 [];"},
		"empty":                 {Operation{Op: Create, Path: "/a", ACL: everybody}, Choices{}, "conflict /a [data];"},
		"data":                  {create("/a", 0), Choices{}, "conflict /a [data];"},
		"other user":            {withACL(All, "bob"), Choices{}, "conflict /a [acl];"},
		"stricter":              {withACL(Read, "ann"), Choices{}, "create /a/1700000000 [];"},
		"kept":                  {create("/a", 0), Choices{Overwrite: []string{"/"}, Keep: []string{"/a"}}, "keep /a [data];create /a/1700000000 [];"},
		"overwritten":           {create("/a", 0), Choices{Overwrite: []string{"/a"}}, "revert /a [data acl];create /a/1700000000 [];"},
		"ephemeral":             {create("/a", Ephemeral), Choices{Overwrite: []string{"/a"}}, "conflict /a [ephemeral];"},
		"kept ephemeral":        {create("/a", Ephemeral), Choices{Keep: []string{"/a"}}, "keep /a [ephemeral];"},
		"not a sequence number": {multi(equal, create("/a/1700000000", 0)), Choices{}, "conflict /a/1700000000 [data];"},
	} {
		tree, got := New(), ""
		openSession(tree).do(c.newer)
		tree.Apply(StageGraft{ID: 1, Root: "/a", Part: 1, Last: true, Nodes: backup, SparesNewer: true, Choices: c.choices})
		_, changes := tree.AdvanceGraft(AdvanceGraft{})
		for _, change := range changes {
			got += fmt.Sprintf("%s %s %v;", change.Action, change.Path, change.Fields)
		}
		if z, _ := tree.Znode("/a/1700000000"); got != c.want || z.Czxid > tree.Zxid {
			t.Errorf("%s: got %s at the zxid %d, want %s", name, got, tree.Zxid, c.want)
		}
	}
}

func TestOnlyAChoiceForItsOwnPathKeepsANumberedNameFromBeingRenumbered(t *testing.T) {
	backup := []Znode{{Path: "/a", Czxid: 1 << 50, Creates: 2}, {Path: "/a/0000000000", Czxid: 1 << 50}, {Path: "/a/0000000001", Czxid: 1 << 50}}
	for path, want := range map[string]GraftResult{"/a": {Created: 2, Renumbered: 2}, "/a/0000000000": {Created: 1, Changed: 1}} {
		tree := New()
		openSession(tree).do(multi(Operation{Op: Create, Path: "/a", ACL: everybody}, create("/a/0000000000", 0)))
		tree.Apply(StageGraft{ID: 1, Root: "/a", Part: 1, Last: true, Nodes: backup, SparesNewer: true, Choices: Choices{Overwrite: []string{path}}})
		if _, changes := tree.AdvanceGraft(AdvanceGraft{}); tree.Staged.Result != want {
			t.Errorf("with --overwrite %s: %+v", path, changes)
		}
	}
}

func TestUndoRenumbersNoNameThatTheCounterRefutes(t *testing.T) {
	// A digit stands for a name that ends with that number. A letter is a plain name, and a dash one that is deleted at once.
	for _, c := range []struct {
		former, newer string
		want          GraftResult
	}{
		{"012", "0", GraftResult{Created: 3, Renumbered: 3}},
		{"a1-3b", "-1", GraftResult{Created: 4, Renumbered: 2}},
		{"a0", "0", GraftResult{Conflicts: 1, IsRefused: true}},
		{"1a", "-1", GraftResult{Conflicts: 1, IsRefused: true}},
		{"---21---", "-1", GraftResult{Conflicts: 1, IsRefused: true}},
		{"012", "2", GraftResult{Conflicts: 1, IsRefused: true}},
		{"1239", "0", GraftResult{Created: 4}},
	} {
		s := undoScene{tree: New()}
		s.client = openSession(s.tree)
		fill := func(names, data string) {
			s.client.do(create("/app", 0))
			for _, name := range names {
				path := "/app/" + string(name)
				if name >= '0' && name <= '9' {
					path = "/app/n-000000000" + string(name)
				}
				if s.client.do(Operation{Op: Create, Path: path, Data: data, ACL: everybody}); name == '-' {
					s.client.do(at(Delete, path))
				}
			}
		}
		fill(c.former, "old")
		backup := persistentZnodes(s.tree)
		s.deleteAll("/app")
		fill(c.newer, "new")
		s.tree.Apply(StageGraft{ID: 1, Root: "/app", Part: 1, Last: true, Nodes: backup, SparesNewer: true})
		if _, changes := s.tree.AdvanceGraft(AdvanceGraft{}); s.tree.Staged.Result != c.want {
			t.Errorf("%s over %s: %+v", c.former, c.newer, changes)
		}
	}
}

func TestLateGraftStopsNoProcedure(t *testing.T) {
	tree := New()
	tree.Apply(StageGraft{ID: 1, Root: "/a", Part: 1, SparesNewer: true, IsFenced: true})
	for _, isFenced := range []bool{true, false} {
		if status := tree.Apply(StageGraft{ID: 2, Root: "/a", Part: 1, SparesNewer: true, IsFenced: isFenced}).(GraftStatus); status.ID != 1 {
			t.Errorf("fenced: %t; a late graft has taken the place of the running one", isFenced)
		}
	}
	if status := tree.Apply(StageGraft{ID: 3, Root: "/a", Part: 1, SparesNewer: true, IsFenced: true, After: 1}).(GraftStatus); status.ID != 3 {
		t.Error("an abandoned graft keeps the next one out")
	}
	if tree.Apply(Export{Stage: Preparing, ChecksPaths: true}); tree.Procedure() != Exporting {
		t.Error("an abandoned graft keeps an export out")
	}
}

// Logs of format 7 must give the state that they gave then.
func TestOldGraftRevertsANewerZnode(t *testing.T) {
	tree := New()
	openSession(tree).do(create("/a", 0))
	tree.Apply(StageGraft{ID: 1, Root: "/a", Part: 1, Last: true, Nodes: []Znode{{Path: "/a", Data: "old"}, {Path: "/a/b", Czxid: 70}}})
	tree.Apply(AdvanceGraft{})
	if z, _ := tree.Znode("/a"); z.Data != "old" || tree.Zxid != 3 {
		t.Errorf("the tree has %+v at the zxid %d", z, tree.Zxid)
	}
}
