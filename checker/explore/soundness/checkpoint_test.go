package soundness

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"

	"quorumlab/checker/effort"
	"quorumlab/checker/explore"
)

// TestResume checks that a search which resumes from a checkpoint on a new model has the counts,
// verdicts and path lengths of an uninterrupted search. Longer test runs try more options.
func TestResume(t *testing.T) {
	for at, modelText := range []string{
		"twophase rms=5", "register-abd", "register-abd network=ordered", "register-paxos network=dup servers=2",
		"zab-spec", "zab-spec servers=2 txns=1 timeouts=1",
		asyncReplicas, "primarybackup nodes=2", "zab nodes=2 timers=2" + unsimplified, "zab nodes=2 timers=1 crashes=0", "twopc nodes=2 crashes=1" + unsimplified,
		"paxos nodes=2 timers=1" + unsimplified, "paxos nodes=2 crashes=0 drops=0", "paxos nodes=2 clients=1 crashes=0 start=leader changes=1 alpha=1 ticks=1 skew=2%", "quorumstore" + unsimplified, "threepc nodes=2", "paxoscommit nodes=2 faults=0" + unsimplified,
	} {
		for i, o := range []explore.Options{{}, {Seed: 3}, {Symmetry: true}} {
			m := makeModel(t, modelText)
			_, symmetric := m.Expander().(explore.Symmetric)
			if o.Symmetry && !symmetric || i >= effort.Of(1, 3, 3) || i > 0 && i != 1+at%2 && !effort.Long() {
				continue
			}
			full, kept := collectCheckpoints(t, modelText, o)
			for i, at := range kept {
				o.Workers, o.Checkpoint = 1+i%2, &explore.CheckpointOptions{Subject: modelText, IsDue: never}
				r, err := explore.Resume(context.Background(), makeModel(t, modelText), o, bytes.NewReader(at))
				if err != nil {
					t.Fatalf("%s, %+v: %v", modelText, o, err)
				}
				if counts(r) != counts(full) || verdicts(r) != verdicts(full) || lengths(r) != lengths(full) {
					t.Errorf("%s, %+v, continued: %s, %s, %s; want %s, %s, %s", modelText, o,
						counts(r), verdicts(r), lengths(r), counts(full), verdicts(full), lengths(full))
				}
			}
		}
	}
}

func never() bool { return false }

// collectCheckpoints returns the result of a complete search, and checkpoints from its beginning,
// middle and end.
func collectCheckpoints(t *testing.T, modelText string, o explore.Options) (full *explore.Result, checkpoints [][]byte) {
	t.Helper()
	last, calls := -1, -1
	o.Checkpoint = &explore.CheckpointOptions{Subject: modelText, IsDue: func() bool { last++; return false }}
	full = run(t, makeModel(t, modelText), o)
	o.Checkpoint.IsDue = func() bool { calls++; return calls == 0 || calls == last/2 || calls == last }
	o.Checkpoint.Write = func(write func(io.Writer) error) error {
		var b bytes.Buffer
		err := write(&b)
		checkpoints = append(checkpoints, b.Bytes())
		return err
	}
	if run(t, makeModel(t, modelText), o); len(checkpoints) != 3 {
		t.Fatalf("%s was kept %d times", modelText, len(checkpoints))
	}
	return full, checkpoints
}

// TestResumeAfterViolation checks that a search which stopped at a violation can be resumed to its
// end.
func TestResumeAfterViolation(t *testing.T) {
	const modelText = "register-single servers=2"
	full := run(t, makeModel(t, modelText), explore.Options{})
	var kept bytes.Buffer
	stopped := run(t, makeModel(t, modelText), explore.Options{StopAtViolation: true, Checkpoint: &explore.CheckpointOptions{
		Subject: modelText, IsDue: never, Write: func(write func(io.Writer) error) error { return write(&kept) },
	}})
	if stopped.Bound != explore.StoppedAtViolation {
		t.Fatalf("the search ended by %q", stopped.Bound)
	}
	o := explore.Options{Workers: 1, Checkpoint: &explore.CheckpointOptions{Subject: modelText, IsDue: never}}
	r, err := explore.Resume(t.Context(), makeModel(t, modelText), o, &kept)
	if err != nil {
		t.Fatal(err)
	}
	if counts(r) != counts(full) || verdicts(r) != verdicts(full) || lengths(r) != lengths(full) {
		t.Errorf("continued: %s, %s, %s; want %s, %s, %s", counts(r), verdicts(r), lengths(r), counts(full), verdicts(full), lengths(full))
	}
}

func lengths(r *explore.Result) string {
	var all []int
	for _, f := range r.Findings {
		if f.Path != nil {
			all = append(all, len(f.Path.Steps))
		}
	}
	return fmt.Sprint(all)
}

// TestResumeRejectsMismatch checks the errors for damaged checkpoints and for checkpoints of
// another search.
func TestResumeRejectsMismatch(t *testing.T) {
	const modelText = "register-abd"
	_, all := collectCheckpoints(t, modelText, explore.Options{})
	kept := all[len(all)/2]
	for _, test := range []struct {
		name, subject string
		options       explore.Options
		kept          []byte
		want          string
	}{
		{"other parameters", "register-abd clients=3", explore.Options{}, kept, "wanted:     model: register-abd clients=3"},
		{"other seed", modelText, explore.Options{Seed: 1}, kept, "checkpoint: seed: 0\n  wanted:     seed: 1"},
		{"no checkpoint", modelText, explore.Options{}, []byte("{}"), "the file is not a checkpoint"},
		{"another version", modelText, explore.Options{}, bytes.Replace(kept, []byte("version: 9"), []byte("version: 1"), 1), "checkpoint: version: 1\n  wanted:     version: 9"},
		{"cut short", modelText, explore.Options{}, kept[:len(kept)-40], "it is damaged"},
		{"one bit wrong", modelText, explore.Options{}, flipBit(kept), "it is damaged"},
		{"too long", modelText, explore.Options{}, append(slices.Clone(kept), 0), "unexpected data"},
	} {
		o := test.options
		o.Workers, o.Checkpoint = 1, &explore.CheckpointOptions{Subject: test.subject, IsDue: never}
		_, err := explore.Resume(context.Background(), makeModel(t, modelText), o, bytes.NewReader(test.kept))
		if err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%s: %v, want %q", test.name, err, test.want)
		}
	}
}

// flipBit returns a copy of a checkpoint with one bit in its middle inverted.
func flipBit(kept []byte) []byte {
	kept = slices.Clone(kept)
	kept[len(kept)/2] ^= 4
	return kept
}
