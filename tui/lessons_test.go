package tui

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
	"quorumlab/sim/render"
	"quorumlab/sim/render/rendertest"
)

// student carries out the experiment that the last line of a lesson proposes, with the keys that it
// names.
type student struct{ *screen }

func (s student) press(keys ...string) student {
	s.screen.press(keys...)
	return s
}

// after moves to a virtual time.
func (s student) after(text string) student { return s.press(":time "+text, "enter") }

// cut cuts nodes off from the others.
func (s student) cut(nodes ...string) student { return s.press("p").press(nodes...).press("enter") }

// crashLeader crashes the current leader.
func (s student) crashLeader() student { return s.press("c", fmt.Sprint(s.tree().Leader())) }

// violated lists what the branch violates.
func (s student) violated() string {
	var names []string
	for _, v := range s.tree().Violations() {
		if !slices.Contains(names, v.Property) {
			names = append(names, v.Property)
		}
	}
	return strings.Join(names, " ")
}

// isRequest reports whether a request has the given kind and key, written as in "read V". The key
// or both may be left out.
func isRequest(request i18n.Message, kindAndKey string) bool {
	kind, key, _ := strings.Cut(kindAndKey, " ")
	return kind == "" || rendertest.Says(request, "^<history.request."+kind+" Key="+cmp.Or(key, ".+")+">$")
}

// summarizeResponse returns the value that a request has read, or else the last part of the ID of its
// response, such as "ok" or "fail".
func summarizeResponse(response i18n.Message) string {
	if outcome, ok := strings.CutPrefix(response.ID, "history.response."); ok {
		return outcome
	}
	return render.English(response)
}

// saw lists the responses to those of a client's requests that have the given kind and key.
func (s student) saw(client, kindAndKey string) string {
	var all []string
	line := s.tree().Branch()
	for _, o := range line.Operations(line.Len(), 1<<20) {
		if o.Client != client || !isRequest(o.Request, kindAndKey) {
			continue
		}
		outcome := summarizeResponse(o.Response)
		if o.Return == 0 {
			outcome = "waits"
		} else if line.Time(o.Return)-line.Time(o.Invoke) > time.Second {
			outcome += " late"
		}
		all = append(all, outcome)
	}
	return strings.Join(all, ", ")
}

// served counts the operations that succeeded within a period.
func (s student) served(from, to time.Duration) int {
	n := 0
	line := s.tree().Branch()
	for _, o := range line.Operations(line.Len(), 1<<20) {
		if line.Time(o.Invoke) >= from && o.Return > 0 && line.Time(o.Return) <= to && !o.Failed && !o.Unknown {
			n++
		}
	}
	return n
}

// leads counts how often a node became leader within a period.
func (s student) leads(from, to time.Duration) int {
	n := 0
	line := s.tree().Branch()
	for step := line.StepAt(from) + 1; step <= line.StepAt(to); step += 512 {
		for _, row := range s.tree().Rows(step, min(step+511, line.StepAt(to))) {
			if row.Text.Has("narrate.note.leading") {
				n++
			}
		}
	}
	return n
}

// fork is the experiment that a run of a lesson proposes, with a function that summarizes the
// outcome and the expected summary.
type fork struct {
	lesson, run string
	do          func(s student) student
	outcome     func(s student) string
	want        string
}

// saw returns a function that summarizes responses and violations. Each argument is the name of a
// client, optionally followed by a text that selects its requests.
func saw(clients ...string) func(student) string {
	return func(s student) string {
		text := ""
		for _, c := range clients {
			client, what, _ := strings.Cut(c, " ")
			text += client + ": " + s.saw(client, what) + "; "
		}
		return text + "violated: " + s.violated()
	}
}

func capForks() []fork {
	return []fork{
		{
			"cap-partition", "no-fault",
			func(s student) student { return s.after("1900ms").cut("1") }, saw("B read"), `B: V0, waits; violated: availability`,
		},
		{
			"cap-partition", "stale-answer",
			func(s student) student { return s.after("6s").press("X") }, saw("B read"), `B: V0, V1, V1; violated: `,
		},
		{
			"cap-partition", "no-answer",
			func(s student) student { return s.after("6s").press("X") }, saw("B read"), `B: V0, V1, V1; violated: `,
		},
		{
			"mysql-ab", "strong",
			func(s student) student { return s.after("9s").cut("1") },
			saw("writer", "reader"), `writer: info late; reader: info late, waits; violated: `,
		},
		{
			"mysql-ab", "fast",
			func(s student) student { return s.after("10043ms").cut("1") }, saw("reader"),
			`reader: 1, 1, 1, 1, 1; violated: linearizable`,
		},
		{
			"mysql-ab", "weak",
			func(s student) student { return student{s.nextRun()} }, saw("reader"), `reader: 1, 1, 2, 2; violated: linearizable`,
		},
		{
			"mysql-ab", "eventual",
			func(s student) student { return s.after("9s").cut("1").after("18s").press("h") },
			saw("reader"), `reader: 1, 1, 1, 2; violated: linearizable`,
		},
		{
			"quorum-rw", "without-write-back",
			func(s student) student { return s.after("1041ms").press("X") },
			saw("first read V", "second read V"), `first: new; second: new, new; violated: `,
		},
		{
			"quorum-rw", "with-write-back",
			func(s student) student { return s.after("1041ms").press("X") },
			saw("first read V", "second read V"), `first: new; second: new, new; violated: `,
		},
		{
			"quorum-rw", "one-and-one",
			func(s student) student { return s.after("1080ms").press("c", "1") },
			saw("writer write V", "second read V"), `writer: ok; second: old, new; violated: linearizable`,
		},
		{
			"lww-clock-skew", "lww",
			func(s student) student { return s.after("4s").cut("2") }, saw("bob read cart"), `bob: info late; violated: `,
		},
	}
}

func commitForks() []fork {
	const lesson = "2pc-coordinator-crash"
	cutOff := func(s student) student { return s.after("5050ms").cut("3") } // all have voted, nobody has precommitted
	crashWest := func(s student) student { return s.after("5s").press("c", "3") }
	goesOn := func(s student) string {
		return fmt.Sprintf("served %v, violated: %s", s.served(5*time.Second, 30*time.Second) > 0, s.violated())
	}
	return []fork{
		{
			lesson, "no-crash", func(s student) student { return s.after("6010602us").press("c", "3") },
			saw("ann read"), `ann: 90, info late, waits; violated: availability in-doubt`,
		},
		{
			lesson, "undecided", func(s student) student { return s.after("6500ms").press("c", "3") },
			saw("ann read", "bob read"), `ann: 90, 90, 90; bob: 110, 110; violated: `,
		},
		{
			lesson, "decided", func(s student) student { return s.after("6500ms").press("c", "3") },
			saw("ann read", "bob read"), `ann: 90, 70, 70; bob: 130, 130; violated: `,
		},
		{
			lesson, "never-back", func(s student) student { return s.after("21s").press("c", "3") },
			saw("ann read", "bob read"), `ann: 90, 90 late, 90; bob: 110 late, 110; violated: availability in-doubt`,
		},
		{
			lesson, "heuristic", func(s student) student { return s.after("6500ms").press("c", "3") },
			saw("ann read", "bob read"), `ann: 90, 70, 70; bob: 130, 130; violated: `,
		},
		{
			lesson, "takes-part", func(s student) student { return s.after("15900ms").press("c", "1") },
			saw("ann read", "clerk read"), `ann: fail; clerk: 90; violated: in-doubt`,
		},
		{
			lesson, "bank", func(s student) student { return s.after("5s").press("c", "2") },
			goesOn, "served true, violated: in-doubt",
		},
		{
			"2pc-readers", "reader", func(s student) student { return s.after("6500ms").press("c", "3") },
			saw("ann read", "walt read"), `ann: 85 late, 85; walt: fail, fail; violated: availability waits in-doubt`,
		},
		{"2pc-readers", "bank", crashWest, goesOn, "served true, violated: "},
		{"commit-readers", "three-phase", crashWest, goesOn, "served true, violated: "},
		{"3pc-partition", "simple", cutOff, saw("kim", "zoe"), `kim: 105; zoe: 100; violated: `},
		{"3pc-partition", "quorum", cutOff, saw("kim", "zoe"), `kim: 105; zoe: 100; violated: `},
		{"3pc-partition", "e3pc", cutOff, saw("kim", "zoe"), `kim: 105; zoe: 100; violated: `},
	}
}

func consensusForks() []fork {
	// is returns a function that reports how often a node became leader, and whether clients were
	// served, in periods given in milliseconds.
	is := func(leadsFrom, leadsTo, servedFrom, servedTo time.Duration) func(student) string {
		return func(s student) string {
			return fmt.Sprintf("led %d times, served %v; violated: %s",
				s.leads(leadsFrom*time.Millisecond, leadsTo*time.Millisecond),
				s.served(servedFrom*time.Millisecond, servedTo*time.Millisecond) > 0, s.violated())
		}
	}
	return []fork{
		{
			"paxos-duelling-proposers", "without-backoff",
			func(s student) student { return s.after("4s").press("c", "2") }, saw("c1 write"), `c1: ok late, ok; violated: `,
		},
		{
			"paxos-duelling-proposers", "with-backoff",
			func(s student) student { return s.after("2005ms").press("1", "W") },
			saw("c1 write", "c2 write"), `c1: ok, ok; c2: ok, ok; violated: `,
		},
		{
			"paxos-duelling-proposers", "one-leader", func(s student) student { return s.after("1900ms").crashLeader() },
			is(1900, 8000, 2000, 12_000), "led 1 times, served true; violated: ",
		},
		{
			"zab-leader-crash", "main", func(s student) student {
				s.after("8s")
				up := slices.IndexFunc(s.tree().World().Nodes, func(c sim.Machine) bool { return c.Up })
				return s.press("c", fmt.Sprint(up+1))
			}, is(8000, 12_000, 8500, 12_000), "led 0 times, served false; violated: ",
		},
		{
			"zab-partition", "three-nodes", func(s student) student { return s.after("8100ms").press("h") },
			is(8100, 18_000, 8500, 18_000), "led 0 times, served true; violated: ",
		},
		{
			"zab-partition", "five-nodes", func(s student) student {
				s.after("13s")
				return s.cut(fmt.Sprint(s.tree().Leader()))
			}, is(13_000, 18_000, 15_000, 18_000), "led 0 times, served false; violated: ",
		},
		{
			"isolated-voter", "without-cure", func(s student) student { return s.after("12s").press("h") },
			is(12_000, 15_000, 13_000, 20_000), "led 1 times, served true; violated: ",
		},
		{
			"isolated-voter", "without-cure", func(s student) student { return s.after("12s").press("c", "5") },
			is(12_000, 15_000, 13_000, 20_000), "led 1 times, served true; violated: ",
		},
		{
			"isolated-voter", "with-prevote", func(s student) student { return s.after("12s").crashLeader() },
			is(12_000, 15_000, 15_000, 20_000), "led 1 times, served true; violated: ",
		},
	}
}

// TestLessonForks changes runs of the library by hand, as their narration proposes or as a student
// might, and checks the outcome.
func TestLessonForks(t *testing.T) {
	forks := slices.Concat(capForks(), commitForks(), consensusForks())
	for _, f := range forks {
		t.Run(f.lesson+"/"+f.run, func(t *testing.T) {
			s := student{show(t, f.lesson, 0, 80, 24)}
			for i := 1; i < len(s.tree().Runs()) && s.tree().Branch().Name != f.run; i++ {
				s.nextRun()
			}
			if s.tree().Branch().Name != f.run {
				t.Fatalf("this is %s: %s", s.tree().Branch().Name, s.notice())
			}
			before := f.outcome(s)
			if f.do(s); s.tree().Branch().Parent == nil && f.run != "weak" {
				t.Fatalf("nothing came of it: %s", s.notice())
			}
			got := f.outcome(s)
			if got != f.want {
				t.Errorf("as planned: %s\nthen: %s\nwant: %s", before, got, f.want)
			}
		})
	}
}

// TestEveryLessonIsForked checks that TestLessonForks covers every proposed experiment. If several
// runs of a lesson propose the same one, the first suffices.
func TestEveryLessonIsForked(t *testing.T) {
	made, err := lab()
	if err != nil {
		t.Fatal(err)
	}
	entries, err := made.Library()
	if err != nil {
		t.Fatal(err)
	}
	done := map[string]bool{}
	for _, f := range slices.Concat(capForks(), commitForks(), consensusForks()) {
		done[f.lesson+"/"+f.run] = true
	}
	for _, lesson := range entries {
		scenario, err := made.LoadBuiltin(lesson.Name)
		if err != nil {
			t.Fatal(err)
		}
		seen := map[string]bool{}
		for _, run := range scenario.Runs {
			for _, entry := range run.Timeline {
				say, ok := entry.Action.(spec.Say)
				if !ok || !strings.HasPrefix(say.Text, "Try in") || seen[say.Text] {
					continue
				}
				seen[say.Text] = true
				if !done[lesson.Name+"/"+run.Name] {
					t.Errorf("%s, %s: %s", lesson.Name, run.Name, say.Text)
				}
			}
		}
	}
}
