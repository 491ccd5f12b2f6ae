package nodestate_test

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"quorumlab/protocols"
	"quorumlab/protocols/support/nodestate"
)

// noteOf returns the note that a line such as "n1 leads 2", "n1 votes 2 n3", "n1 applies 3 x", "n1 outdated" or "n1 log 2 1a 1b 2c"
// stands for. A log has its commit index first, and each entry is a term and a value.
func noteOf(line string) protocols.NoteEvent {
	words := strings.Fields(line + " 0")
	number, _ := strconv.ParseUint(words[2], 10, 64)
	event := protocols.NoteEvent{Node: protocols.NodeID(line[1] - '0'), Name: words[0]}
	switch words[1] {
	case "leads":
		event.Note = protocols.Note{Kind: protocols.Role, Term: number, Text: nodestate.Leader}
	case "follows":
		event.Note = protocols.Note{Kind: protocols.Role, Term: number, Text: "follower"}
	case "votes":
		event.Note = protocols.Note{Kind: nodestate.VoteChanged, Term: number, Text: strings.TrimPrefix(words[3], "0")}
	case "applies":
		event.Note = protocols.Note{Kind: protocols.Delivered, Slot: number, Value: words[3]}
	case "outdated":
		event.Note = protocols.Note{Kind: nodestate.LogChanged, Value: nodestate.Change{From: 1, IsOutdated: true}}
	default:
		change := nodestate.Change{From: 1, Commit: number}
		for _, word := range words[3 : len(words)-1] {
			change.Entries = append(change.Entries, nodestate.Entry{Term: uint64(word[0] - '0'), Value: word[1:]})
		}
		event.Note = protocols.Note{Kind: nodestate.LogChanged, Value: change}
	}
	return event
}

func TestInvariants(t *testing.T) {
	for story, want := range map[string]string{
		"n1 leads 1; n2 leads 2; n1 leads 1":                                              "",
		"n1 leads 1; n2 leads 1":                                                          "election-safety",
		"n1 votes 1 n1; n2 votes 1; n2 votes 1 n1; n1 leads 1; n2 votes 2":                "",
		"n2 votes 1 n1; n2 follows 2; n1 votes 2 n1; n1 leads 2":                          "", // An unchanged vote need not be repeated.
		"n2 votes 1 n1; n2 votes 1":                                                       "vote-rules",
		"n2 votes 1 n1; n1 votes 2 n1; n1 leads 2":                                        "vote-rules",
		"n1 log 0 1a; n1 log 0; n2 log 0 1b":                                              "log-matching",
		"n1 log 0 1a 3c; n2 log 0 2b 3c":                                                  "log-matching",
		"n1 applies 1 a; n2 applies 1 b":                                                  "state-machine-safety",
		"n1 log 1 1a; n2 log 1 2b":                                                        "state-machine-safety commit-safety",
		"n3 log 0; n1 leads 1; n2 log 0 1a; n1 log 1 1a; n3 leads 2":                      "leader-completeness",
		"n3 log 0; n3 leads 1; n1 leads 2; n2 log 0 2a; n1 log 1 2a":                      "",              // A deposed leader may lack the entry.
		"n2 log 0; n3 log 0; n1 log 1 1a":                                                 "commit-safety", // There is no majority.
		"n2 outdated; n3 log 0; n1 log 1 1a":                                              "",
		"n3 log 0; n2 log 0 1a; n1 log 1 1a; n2 log 0":                                    "commit-safety", // A follower drops the entry.
		"n3 log 0 2b; n2 log 0 1a; n1 log 1 1a 3c":                                        "commit-safety", // This is figure 8 (c).
		"n3 log 0 2b; n2 log 0 1a 3c; n1 log 2 1a 3c; n3 log 2 1a 3c; n2 log 2 1a 3c 3d ": "",              // This is figure 8 (e).
	} {
		var violated []string
		for _, invariant := range append(nodestate.RaftInvariants(3), nodestate.ElectionSafety(), nodestate.VoteRules(3)) {
			watcher := invariant.NewWatcher()
			for line := range strings.SplitSeq(story, "; ") {
				if note := noteOf(line); slices.Contains(invariant.Notes, note.Kind) {
					if _, violation := watcher.Observe(note); !violation.IsZero() {
						violated = append(violated, invariant.Name)
						break
					}
				}
			}
		}
		if got := strings.Join(violated, " "); got != want {
			t.Errorf("%s violates %q, want %q", story, got, want)
		}
	}
}

func TestChangeToTurnsAnyLogIntoAnyOther(t *testing.T) {
	var logs []nodestate.Log
	for snapshot := range uint64(3) {
		for _, entries := range [][]nodestate.Entry{{}, {{1, "a"}}, {{1, "a"}, {1, "a"}, {2, "b"}}, {{1, "a"}, {2, "b"}}} {
			logs = append(logs, nodestate.Log{IsReported: true, Snapshot: snapshot, Entries: entries})
		}
	}
	for i, log := range logs {
		for k, next := range logs {
			got := log
			got.Entries = slices.Clone(log.Entries)
			change, differs := got.ChangeTo(next)
			if !got.Fits(change) {
				t.Fatalf("%+v does not fit %+v", change, log)
			}
			if got.Apply(change); fmt.Sprint(got) != fmt.Sprint(next) || differs != (i != k) {
				t.Errorf("%+v becomes %+v (differs: %v), want %+v", log, got, differs, next)
			}
		}
	}
}
