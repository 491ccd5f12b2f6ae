package external

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"quorumlab/protocols"
)

func TestStateReportsChangeTheLog(t *testing.T) {
	var report string
	n := bootNode(&fakeProgram{does: func([]string) Output { return outputTo("lab", `{"state":`+report+`}`) }}).(*programNode)
	for _, c := range [][2]string{
		{`{"role":"leader","term":2}`, "leader 2: 0 [] 0"},
		{`{"log":[{"term":1},{"term":1},{"term":2}],"commit":1}`, "leader 2: 0 [1 1 2] 1"},
		{`{"from":3,"log":[{"term":3},{"term":3}],"term":3}`, "leader 3: 0 [1 1 3 3] 1"},
		{`{"snapshot":2,"commit":3,"role":"follower"}`, "follower 3: 2 [3 3] 3"},
		{`{"from":4,"log":[]}`, "follower 3: 2 [3] 3"},
		{`{"snapshot":9}`, "follower 3: 9 [] 3"},
	} {
		report = c[0]
		step(n, messageFromPeer(`{}`))
		var terms []uint64
		for _, entry := range n.ReportedLog.Entries {
			terms = append(terms, entry.Term)
		}
		if got := fmt.Sprintf("%s %d: %d %v %d", n.Role, n.Term, n.ReportedLog.Snapshot, terms, n.ReportedLog.Commit); got != c[1] {
			t.Errorf("after %s the node is %q, want %q", report, got, c[1])
		}
	}
	report = `{"from":11,"log":[{"term":3}]}`
	if step(n, messageFromPeer(`{}`)); n.Phase != halted {
		t.Error("a log with a gap is accepted")
	}
}

func TestReadyDoesNotReplaceAReportedRole(t *testing.T) {
	n := bootNode(&fakeProgram{}).(*programNode)
	var out protocols.Effects
	n.Role = "follower"
	if n.continueStartup(&out); strings.Contains(fmt.Sprint(out), ready) {
		t.Errorf("the effects are %v", out)
	}
}

func TestACrashNamesItsLine(t *testing.T) {
	for log, want := range map[string]string{
		"panic: no\ngoroutine 1 [running]:\nlog.Panic({0x1})\nlog/log.go:4 +0x6\nmain.(*Raft).f()\nsolution@v0.0.0/raft/log.go:14 +0x2\nmain.g()\na/b.go:1\ncreated by main.h\na/b.go:2": "panic: no, at raft/log.go:14, from a/b.go:1",
		"Traceback (most recent call last):\nFile \"/a/node.py\", line 2, in f\nx[1]\nKeyError: 1":                                                                                       "KeyError: 1, at node.py, line 2, in f",
	} {
		if got := crashMessage(strings.Split(log, "\n")); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestTranscriptRepeatsOnlyItsOwnRun(t *testing.T) {
	recorded, machine, want := NewTranscript(), Machine{Seed: 7}, Output{Stdout: "\xff\n", Wake: time.Second}
	recorded.add(machine, Input{Stdin: "a"}, want)
	text, _ := json.Marshal(recorded)
	transcript, err := ParseTranscript(text)
	if err != nil || !IsTranscript(text) {
		t.Fatalf("%s is no transcript: %v", text, err)
	}
	if got := transcript.Start(machine).Step(Input{Stdin: "a"}); got.Stdout != want.Stdout || got.Wake != want.Wake || got.Failure != "" {
		t.Errorf("the same input gives %+v", got)
	}
	if got := transcript.Start(machine).Step(Input{Stdin: "b"}); got.Failure == "" {
		t.Errorf("another input gives %+v", got)
	}
}

// The shrinker relies on this.
func TestPausesAtALineDoNotDependOnTheOtherLines(t *testing.T) {
	all := protocols.Preemption{Share: 1_000_000, Chance: 500_000, Longest: 32 * time.Millisecond}
	one := all
	one.Lines = "a/a.go:1"
	count := 0
	for uptime := range time.Duration(1000) {
		length := func(p protocols.Preemption, line string) time.Duration {
			return Machine{Seed: 1}.PauseLength(Input{Uptime: uptime, Preemption: p}, line, 0)
		}
		got := length(all, one.Lines)
		if got > all.Longest || got != length(one, one.Lines) || length(one, "a/a.go:10") != 0 {
			t.Fatalf("at %v the pause is %v, and %v with only that line", uptime, got, length(one, one.Lines))
		}
		count += int(min(got, 1))
	}
	if count < 400 || count > 600 {
		t.Errorf("%d of 1000 goroutines pause, want half", count)
	}
}
