package site_test

import (
	"encoding/json"
	"net/url"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/catalog"
	"quorumlab/reports/site"
	"quorumlab/scenarios/builtin"
	"quorumlab/scenarios/spec"
	"quorumlab/scenarios/stepper"
	"quorumlab/sim/render/rendertest"
)

// playground returns the link to a new playground with one cluster, whose messages are shown.
func playground(protocol string, nodes int) site.Link {
	return site.Link{Protocol: protocol, Nodes: nodes, Seed: 1, Level: spec.Messages}
}

// playUntil advances from the view v until a view satisfies isReached, and returns that view.
func playUntil(t *testing.T, s *site.Session, v *site.View, isReached func(*site.View) bool) *site.View {
	t.Helper()
	for rounds := 0; !isReached(v); rounds++ {
		if rounds == 300 {
			t.Fatalf("after %d rounds, %+v is at %s: %s", rounds, v.Link.Playground, v.Time, v.Event)
		}
		v = mustSend(t, s, request(stepper.Command{Name: site.Advance}))
	}
	return v
}

func isIdle(v *site.View) bool { return v.IsIdle }

// TestPlaygroundOfEveryProtocol checks that a cluster of every protocol is seen to answer a write. The
// sizes take turns.
func TestPlaygroundOfEveryProtocol(t *testing.T) {
	s := newSession(t)
	for i, protocol := range catalog.All().Names() {
		nodes := 2 + i%6
		mustSend(t, s, openRequest(playground(protocol, nodes)))
		mustSend(t, s, request(stepper.Command{Name: stepper.GoToTime, Time: 3 * time.Second}))
		v := mustSend(t, s, request(stepper.Command{Name: stepper.Write}))
		if p := v.Picture; len(p.Nodes) != nodes || len(p.Clients) != 1 || !p.Clients[0].Waiting || len(p.Messages) == 0 {
			t.Fatalf("%s: a write has been sent, and the picture is %+v", protocol, p)
		}
		isAnswer := func(m site.Message) bool { return m.To == v.Picture.Clients[0].Key }
		playUntil(t, s, v, func(v *site.View) bool { return slices.ContainsFunc(v.Picture.Messages, isAnswer) })
	}
}

// TestPlaygroundKeepsItsPast checks that neither a request nor the extension of the run changes an earlier
// step, and that the link reproduces the requests and faults.
func TestPlaygroundKeepsItsPast(t *testing.T) {
	s := newSession(t)
	playUntil(t, s, mustSend(t, s, openRequest(playground("raft", 3))), isIdle)
	mustSend(t, s, request(stepper.Command{Name: site.SetDetail, Number: 1}))
	mustSend(t, s, request(stepper.Command{Name: stepper.Write}))
	crashed := mustSend(t, s, request(stepper.Command{Name: stepper.Crash, Node: 2}))
	mustSend(t, s, request(stepper.Command{Name: stepper.Read, Node: 3}))
	mustSend(t, s, request(stepper.Command{Name: stepper.GoToStep, Number: 1 << 20}))
	end := mustSend(t, s, request(stepper.Command{Name: stepper.Write}))
	if end.Link.Step == end.StepCount {
		t.Fatalf("the run has not been extended: %+v", end.Link)
	}
	other := newSession(t)
	if opened := mustSend(t, other, openRequest(end.Link)); !reflect.DeepEqual(opened.Picture, end.Picture) || len(end.Picture.Clients) == 0 {
		t.Errorf("the link opens\n%+v\nand was made at\n%+v", opened.Picture, end.Picture)
	}
	if again := mustSend(t, s, request(stepper.Command{Name: stepper.GoToStep, Number: crashed.Link.Step})); !reflect.DeepEqual(again.Picture, crashed.Picture) {
		t.Errorf("step %d showed\n%+v\nand now shows\n%+v", crashed.Link.Step, crashed.Picture, again.Picture)
	}
}

// TestActions checks that the menus of a node and of a message offer only what is possible, and that
// their commands work.
func TestActions(t *testing.T) {
	s := newSession(t)
	actions := func(subject stepper.Command) map[stepper.CommandName]stepper.Command {
		subject.Name = site.GetActions
		data, _ := json.Marshal(request(subject))
		var entries []stepper.MenuEntry
		if err := json.Unmarshal(s.Handle(data), &entries); err != nil {
			t.Fatal(err)
		}
		commands := map[stepper.CommandName]stepper.Command{}
		for _, entry := range entries {
			commands[entry.Command.Name] = entry.Command
		}
		return commands
	}
	v := playUntil(t, s, mustSend(t, s, openRequest(playground("raft", 3))), func(v *site.View) bool { return len(v.Picture.Messages) > 0 })
	id := v.Picture.Messages[0].ID
	v = mustSend(t, s, request(actions(stepper.Command{Text: id})[stepper.Drop]))
	if !slices.ContainsFunc(v.Picture.Messages, func(m site.Message) bool { return m.ID == id && m.Outcome == "lost" }) {
		t.Errorf("%s has been dropped, and the messages are %+v", id, v.Picture.Messages)
	}
	mustSend(t, s, request(actions(stepper.Command{Node: 1})[stepper.Crash]))
	down := actions(stepper.Command{Node: 1})
	if down[stepper.Crash].Name != "" || down[stepper.HealLinks].Name != "" || down[stepper.Restart].Node != 1 {
		t.Errorf("a node that is down offers %+v", down)
	}
}

// TestCountdown crashes Raft's leader, and checks that the next election starts when a countdown has
// said that it would.
func TestCountdown(t *testing.T) {
	s := newSession(t)
	v := playUntil(t, s, mustSend(t, s, openRequest(playground("raft", 3))), isIdle)
	leader := slices.IndexFunc(v.Picture.Nodes, func(n site.Node) bool { return n.Leads })
	v = mustSend(t, s, request(stepper.Command{Name: stepper.Crash, Node: protocols.NodeID(leader + 1)}))
	heartbeatsArrived := time.Duration(v.Picture.Time+50) * time.Millisecond // Those in flight still reset the timers.
	v = mustSend(t, s, request(stepper.Command{Name: stepper.GoToTime, Time: heartbeatsArrived}))
	var before site.Picture
	v = playUntil(t, s, v, func(next *site.View) bool {
		if next.Picture.Time > v.Picture.Time+200 { // No message is in flight for so long.
			return true
		}
		before = next.Picture
		return false
	})
	wasAnnounced := false
	for i, node := range before.Nodes {
		c := node.Countdown
		if (c == nil) != (i == leader) {
			t.Fatalf("%s has the countdown %+v", node.Name, c)
		}
		wasAnnounced = wasAnnounced || c != nil && c.Earliest == v.Picture.Time && c.Latest == v.Picture.Time
	}
	if !wasAnnounced {
		t.Errorf("no countdown has announced the timeout at %s: %s", v.Time, v.Event)
	}
}

func TestLinkFromTheTerminalOpensTheExperiment(t *testing.T) {
	lab, err := builtin.NewLab()
	if err != nil {
		t.Fatal(err)
	}
	c := stepper.NewController(t.Context(), stepper.Config{Source: &stepper.Source{Lab: lab, Seed: 3}, SkipsReactions: true})
	stepper.RunTasks(c.OpenPlayground(stepper.Playground{Protocol: "zab", Nodes: 5, Settings: "reads=local", Versus: "strict-quorum", VersusSettings: "r=1 w=2"}))
	for _, command := range []stepper.Command{{Name: stepper.Isolate, Node: 1}, {Name: stepper.Write, Node: 2}} {
		stepper.RunTasks(c.Do(command))
	}
	query, err := url.ParseQuery(site.PlaygroundAddress(c.Tree)[1:])
	if err != nil {
		t.Fatal(err)
	}
	parts := map[string]string{}
	for name := range query {
		parts[name] = query.Get(name)
	}
	encoded, _ := json.Marshal(parts)
	var link site.Link
	if err := json.Unmarshal(encoded, &link); err != nil {
		t.Fatal(err)
	}
	v := mustSend(t, newSession(t), openRequest(link))
	if v.Link.Playground != c.Tree.Playground() || v.Link.Step != c.Tree.Step() || v.StepCount != c.Tree.StepCount() {
		t.Errorf("step %d of %d opens as %+v, of %d", c.Tree.Step(), c.Tree.StepCount(), v.Link, v.StepCount)
	}
}

// TestDamagedLinks cuts a link short, and changes each of its characters. It must then be refused, or have its actions still.
func TestDamagedLinks(t *testing.T) {
	lab, err := builtin.NewLab()
	if err != nil {
		t.Fatal(err)
	}
	c := stepper.NewController(t.Context(), stepper.Config{Source: &stepper.Source{Lab: lab, Seed: 1}})
	stepper.RunTasks(c.OpenPlayground(stepper.Playground{Protocol: "sloppy-quorum", Nodes: 3}))
	stepper.RunTasks(c.Do(stepper.Command{Name: stepper.Write, Node: 2}))
	address := site.PlaygroundAddress(c.Tree)
	for i := strings.Index(address, "branch=") + len("branch=") + 1; i < len(address); i++ {
		for _, damaged := range []string{address[:i], address[:i] + "A" + address[i+1:]} {
			opened, err := site.Follow(lab, site.NoCourse{}, damaged, "")
			if err == nil && !reflect.DeepEqual(opened.Tree.Branch().Interventions, c.Tree.Branch().Interventions) {
				t.Errorf("%s opens with other actions", damaged)
			} else if err != nil && !rendertest.Says(err.Error(), "<page.link.unreadable>") {
				t.Errorf("%s: %v", damaged, err)
			}
		}
	}
}

// TestFileInALink checks that a file keeps its seed, and can neither run for ever nor start a program.
func TestFileInALink(t *testing.T) {
	open := func(file string) (*site.View, string) {
		return send(t, newSession(t), request(stepper.Command{Name: site.OpenFile, Text: file}))
	}
	s, link := newSession(t), playground("raft", 3)
	link.Seed = 4
	mustSend(t, s, openRequest(link))
	var file string
	if err := json.Unmarshal(s.Handle([]byte(`{"do":"experiment"}`)), &file); err != nil {
		t.Fatal(err)
	}
	if v, problem := open(file); problem != "" || v.Link.Seed != 4 || v.Link.Playground != link.Playground {
		t.Errorf("%s\nopens as %+v: %s", file, v, problem)
	}
	if _, problem := open("{name: x, protocol: raft, cluster: {nodes: 2, tick: 1ns}}"); problem != stepper.ErrTooLong.Error() {
		t.Errorf("an endless run gives %q", problem)
	}
	if _, problem := open("{name: x, protocol: {program: ./x, workload: lin-kv}}"); !strings.Contains(problem, "cannot run a program") { // The site's lab has no kit for programs.
		t.Errorf("a program gives %q", problem)
	}
}
