package tree

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"quorumlab/protocols"
)

// loggedScene is a tree with a queue, and the log that has made it. No two writes have the same data.
type loggedScene struct {
	*rapid.T
	tree    *Tree
	log     []protocols.Command
	clients []*client
	refused map[string]bool
	// queue holds the requests that have yet to be executed.
	queue      []Entry
	writes     int
	budget     Work
	isBatching bool
}

func newLoggedScene(t *rapid.T) *loggedScene {
	s := &loggedScene{T: t, tree: New(), refused: map[string]bool{}}
	for _, identities := range [][]Identity{{{Scheme: superScheme}}, nil} {
		done := s.apply(Batch{Entries: []Entry{{Operation: Operation{Op: CreateSession, Identities: identities}}}}).(Outcomes)[0]
		s.clients = append(s.clients, &client{tree: s.tree, session: done.Result.Session, attachment: 1})
	}
	return s
}

func (s *loggedScene) apply(command protocols.Command) protocols.Result {
	s.log = append(s.log, command)
	return s.tree.Apply(command)
}

// do submits a request, after those that have been deferred or postponed. Sometimes it waits for the next one's batch.
func (s *loggedScene) do(c *client, o Operation) {
	s.writes++
	o.Data = fmt.Sprint(s.writes)
	if s.queue = append(s.queue, c.entry(o)); !s.isBatching || rapid.Bool().Draw(s.T, "submit") {
		s.submit()
	}
}

func (s *loggedScene) submit() {
	batch := BudgetedBatch{Time: int64(len(s.log)), Entries: slices.Clone(s.queue), Budget: s.budget}
	for _, done := range s.apply(batch).(Outcomes) {
		at := slices.IndexFunc(s.queue, func(e Entry) bool { return e.id() == done.id() })
		if s.queue[at].Allowance = done.Needs; done.Needs == 0 {
			s.refused[s.queue[at].Operation.Data] = done.Result.Failed()
			s.queue = slices.Delete(s.queue, at, at+1)
		}
	}
}

func (s *loggedScene) work() {
	c := rapid.SampledFrom(s.clients).Draw(s.T, "client")
	switch rapid.IntRange(0, 8).Draw(s.T, "request") {
	case 0:
		s.do(s.clients[0], Operation{Op: SetACL, Path: "/queue", ACL: rapid.SampledFrom(sceneACLs[2:5]).Draw(s.T, "acl"), Version: -1})
	case 1:
		s.do(c, at(SetData, "/queue"))
	case 2:
		if jobs := s.tree.Read(s.clients[0].session, at(GetChildren, "/queue")).Children; len(jobs) > 0 {
			s.do(c, at(Delete, "/queue/"+jobs[0]))
		}
	case 3:
		s.apply(StageGraft{ID: s.tree.Staged.ID + 1, Root: "/queue", Part: 1, Last: true, Nodes: persistentZnodes(s.tree), SparesNewer: true})
		s.apply(AdvanceGraft{})
	case 4: // The large parent makes this exceed its first allowance.
		job := create("/queue/job-", PersistentSequential)
		job.Data = fmt.Sprint(s.writes + 1)
		s.do(c, multi(job, create("/large/child-", EphemeralSequential)))
	case 5: // Its later requests come from a connection that has ended.
		end := Operation{Op: rapid.SampledFrom([]Op{ExpireSession, ReopenSession}).Draw(s.T, "end"), Session: s.clients[1].session, Attachment: 1}
		s.apply(BudgetedBatch{Time: int64(len(s.log)), Entries: []Entry{{Operation: end}}})
	default:
		s.do(c, create("/queue/job-", PersistentSequential))
	}
}

func countJobs(t *Tree) map[string]int {
	counts := map[string]int{}
	for z := range t.Znodes() {
		if _, number := splitSequence(z.Path); number >= 0 && z.Session == 0 {
			counts[z.Data]++
		}
	}
	return counts
}

// With a forecast, no refused write succeeds after a gap, and no job is lost or doubled. Without one, the queue is then named.
func TestRequestsAfterAGapEndAsTheyDid(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := newLoggedScene(t)
		s.apply(Batch{Entries: []Entry{s.clients[0].entry(Operation{Op: Create, Path: "/large", Data: strings.Repeat(" ", 50_000), ACL: everybody})}})
		s.do(s.clients[0], create("/queue", 0))
		first := len(s.log)
		s.do(s.clients[1], create("/queue/job-", PersistentSequential))
		s.isBatching, s.budget = true, rapid.SampledFrom([]Work{0, DefaultBudget / 40}).Draw(t, "budget")
		for range rapid.IntRange(1, 20).Draw(t, "requests") {
			s.work()
		}
		for len(s.queue) > 0 {
			s.submit()
		}
		gap, damaged := rapid.IntRange(first, len(s.log)-1).Draw(t, "gap"), slices.Clone(s.log)
		if _, isBatch := BatchOf(s.log[gap]); !isBatch {
			gap = first
		}
		damaged[gap] = nil
		lost := map[string]bool{}
		for _, e := range s.log[gap].(BudgetedBatch).Entries {
			lost[e.Operation.Data] = true
		}
		for _, forecast := range []Forecast{New().Forecast(s.log), {}} {
			salvaged := New()
			doubts := salvaged.ApplyWithGaps(damaged, forecast)
			isNamed := slices.Contains(doubts.Lacking, "/queue/job-") || forecast.results == nil && slices.Contains(doubts.Repeated, "/queue")
			for z := range salvaged.Znodes() {
				if s.refused[z.Data] && (forecast.results != nil || !isNamed) {
					t.Fatalf("%s has the data of a refused write", z.Path)
				}
			}
			got := countJobs(salvaged)
			for data := range countJobs(s.tree) {
				if (got[data] == 0 && !lost[data] && !isNamed) || got[data] > 1 && (forecast.results != nil || !isNamed) {
					t.Fatalf("the job %s is there %d times, with %+v", data, got[data], doubts)
				}
			}
		}
	})
}

// Each value in the log is damaged in turn. Only an undo looks at data, so only a mismatch in one may mislead the trial.
func TestTrialIsRightOrSuspectsTheDamagedValue(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := newLoggedScene(t)
		owner := s.clients[0]
		write := func(o Operation) {
			o.Data = rapid.SampledFrom([]string{"a", "b"}).Draw(t, "data")
			s.apply(BudgetedBatch{Time: int64(len(s.log)), Entries: []Entry{owner.entry(o)}})
		}
		write(create("/queue", 0))
		write(create("/queue/job-", PersistentSequential))
		backup := persistentZnodes(s.tree)
		work := func() {
			switch rapid.IntRange(0, 2).Draw(t, "work") {
			case 0:
				write(Operation{Op: SetData, Path: "/queue", Version: rapid.Int32Range(0, 2).Draw(t, "version")})
			case 1:
				for _, job := range s.tree.Read(owner.session, at(GetChildren, "/queue")).Children {
					write(at(Delete, "/queue/"+job))
				}
				write(at(Delete, "/queue"))
				write(create("/queue", 0))
				fallthrough
			default:
				write(create("/queue/job-", PersistentSequential))
			}
		}
		for id := range uint64(3) {
			stage := StageGraft{ID: id + 1, Root: "/queue", Part: 1, Last: true, Nodes: slices.Clone(backup), SparesNewer: true}
			for _, command := range []protocols.Command{stage, AdvanceGraft{}} {
				if rapid.Bool().Draw(t, "busy") {
					work()
				}
				s.apply(command)
			}
		}
		work()
		want := New().Forecast(s.log).results
		damage := func(data *string) {
			right := *data
			*data = strings.ToUpper(right)
			if got := New().Forecast(s.log); !reflect.DeepEqual(got.results, want) && !got.Mismatches[[2]string{*data, right}] {
				t.Fatalf("with %q for %q the requests end otherwise, and the mismatches are %v", *data, right, got.Mismatches)
			}
			*data = right
		}
		for _, command := range s.log {
			switch c := command.(type) {
			case BudgetedBatch:
				damage(&c.Entries[0].Operation.Data)
			case StageGraft:
				for i := range c.Nodes {
					damage(&c.Nodes[i].Data)
				}
			}
		}
	})
}
