package explore_test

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

// TestContinue keeps a search at many places and goes on from each with a model made
// anew: the counts, the verdicts and the lengths of runs are those of a search that
// was never kept. The usual run tries one option with each, in turn.
func TestContinue(t *testing.T) {
	for at, told := range []string{
		"twophase rms=5", "register-abd", "register-abd network=ordered", "register-paxos network=dup servers=2",
		"zab-spec", "zab-spec servers=2 txns=1 timeouts=1",
		mysqlAB, "primarybackup nodes=2", "zab nodes=2 timers=2" + plain, "zab nodes=2 timers=1 crashes=0", "twopc nodes=2 crashes=1" + plain,
		"paxos nodes=2 timers=1" + plain, "paxos nodes=2 crashes=0 drops=0", "paxos nodes=2 clients=1 crashes=0 start=leader changes=1 alpha=1 ticks=1 skew=2%", "quorumstore" + plain, "threepc nodes=2", "paxoscommit nodes=2 faults=0" + plain,
	} {
		for i, o := range []explore.Options{{}, {WideFingerprints: true, Seed: 3}, {PartialOrder: true}, {Symmetry: true}, {PartialOrder: true, NoSleepSets: true}} {
			m := makeModel(t, told)
			_, divided := m.Expander().(explore.Reducible)
			_, symmetric := m.Expander().(explore.Symmetric)
			if o.PartialOrder && !divided || o.Symmetry && !symmetric || i >= effort.Of(1, 5, 5) || i > 0 && i != 1+at%4 && !effort.Long() {
				continue
			}
			whole, kept := keptSearches(t, told, o)
			for i, at := range kept {
				o.Workers, o.Checkpoint = 1+i%2, &explore.CheckpointOptions{Subject: told, IsDue: never}
				r, err := explore.Resume(context.Background(), makeModel(t, told), o, bytes.NewReader(at))
				if err != nil {
					t.Fatalf("%s, %+v: %v", told, o, err)
				}
				if counts(r) != counts(whole) || verdicts(r) != verdicts(whole) || lengths(r) != lengths(whole) {
					t.Errorf("%s, %+v, continued: %s, %s, %s; want %s, %s, %s", told, o,
						counts(r), verdicts(r), lengths(r), counts(whole), verdicts(whole), lengths(whole))
				}
			}
		}
	}
}

func never() bool { return false }

// keptSearches explores a model, and then again to keep it at its beginning, in its middle
// and at its end.
func keptSearches(t *testing.T, told string, o explore.Options) (whole *explore.Result, kept [][]byte) {
	t.Helper()
	last, asked := -1, -1
	o.Checkpoint = &explore.CheckpointOptions{Subject: told, IsDue: func() bool { last++; return false }}
	whole = run(t, makeModel(t, told), o)
	o.Checkpoint.IsDue = func() bool { asked++; return asked == 0 || asked == last/2 || asked == last }
	o.Checkpoint.Write = func(write func(io.Writer) error) error {
		var b bytes.Buffer
		err := write(&b)
		kept = append(kept, b.Bytes())
		return err
	}
	if run(t, makeModel(t, told), o); len(kept) != 3 {
		t.Fatalf("%s was kept %d times", told, len(kept))
	}
	return whole, kept
}

// TestContinueStopped: a search that ended with a violation can go on, to find the others.
func TestContinueStopped(t *testing.T) {
	const told = "register-single servers=2"
	whole := run(t, makeModel(t, told), explore.Options{})
	var kept bytes.Buffer
	stopped := run(t, makeModel(t, told), explore.Options{StopAtViolation: true, Checkpoint: &explore.CheckpointOptions{
		Subject: told, IsDue: never, Write: func(write func(io.Writer) error) error { return write(&kept) },
	}})
	if stopped.Bound != explore.StoppedAtViolation {
		t.Fatalf("the search ended by %q", stopped.Bound)
	}
	o := explore.Options{Workers: 1, Checkpoint: &explore.CheckpointOptions{Subject: told, IsDue: never}}
	r, err := explore.Resume(t.Context(), makeModel(t, told), o, &kept)
	if err != nil {
		t.Fatal(err)
	}
	if counts(r) != counts(whole) || verdicts(r) != verdicts(whole) || lengths(r) != lengths(whole) {
		t.Errorf("continued: %s, %s, %s; want %s, %s, %s", counts(r), verdicts(r), lengths(r), counts(whole), verdicts(whole), lengths(whole))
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

// TestContinueRefuses: what is not the search that was kept is refused, and told.
func TestContinueRefuses(t *testing.T) {
	const told = "register-abd"
	_, all := keptSearches(t, told, explore.Options{})
	kept := all[len(all)/2]
	for _, test := range []struct {
		name, subject string
		options       explore.Options
		kept          []byte
		want          string
	}{
		{"other parameters", "register-abd clients=3", explore.Options{}, kept, "wanted:     model: register-abd clients=3"},
		{"other reductions", told, explore.Options{PartialOrder: true}, kept, "checkpoint: partial-order reduction: off\n  wanted:     partial-order reduction: on"},
		{"other seed", told, explore.Options{Seed: 1}, kept, "checkpoint: the seed: 0\n  wanted:     the seed: 1"},
		{"no checkpoint", told, explore.Options{}, []byte("{}"), "it is no checkpoint"},
		{"another version", told, explore.Options{}, bytes.Replace(kept, []byte("version: 8"), []byte("version: 9"), 1), "checkpoint: version: 9\n  wanted:     version: 8"},
		{"cut short", told, explore.Options{}, kept[:len(kept)-40], "it is damaged"},
		{"one bit wrong", told, explore.Options{}, flipped(kept), "it is damaged"},
		{"too long", told, explore.Options{}, append(slices.Clone(kept), 0), "something behind its end"},
	} {
		o := test.options
		o.Workers, o.Checkpoint = 1, &explore.CheckpointOptions{Subject: test.subject, IsDue: never}
		_, err := explore.Resume(context.Background(), makeModel(t, told), o, bytes.NewReader(test.kept))
		if err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%s: %v, want %q", test.name, err, test.want)
		}
	}
}

// flipped returns a checkpoint in which a bit of a fingerprint is another.
func flipped(kept []byte) []byte {
	kept = slices.Clone(kept)
	kept[len(kept)/2] ^= 4
	return kept
}
