package replicatest_test

import (
	"errors"
	"maps"
	"math/rand/v2"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"quorumlab/checker/effort"
	"quorumlab/network/replica"
	"quorumlab/tui/replicatest"
)

// bugVariable selects the bug that Queues has in a child process.
const bugVariable = "REPLICATEST_BUG"

var bug = os.Getenv(bugVariable)

type (
	Queues struct {
		Items map[string][]int
		Total int
		Last  replica.Now
	}
	Operation struct {
		Queue string
		Push  int
		Tags  []string
		Now   replica.Now
	}
)

func NewQueues() *Queues { return &Queues{Items: map[string][]int{}} }

// Apply pushes an item, or pops one from the first queue that has any.
func (q *Queues) Apply(o Operation) int {
	if bug == "nil-or-empty" {
		wasNil := q.Items[""] == nil
		if q.Items[""] = []int{}; wasNil {
			return 1
		}
		return 0
	}
	if o.Push != 0 {
		q.Last = o.Now
		q.Items[o.Queue] = append(q.Items[o.Queue], o.Push)
		q.Total++
		return 0
	}
	names := slices.Collect(maps.Keys(q.Items))
	if bug != "map-order" {
		slices.Sort(names)
	}
	switch {
	case bug == "clock":
		return hiddenClock().Year()
	case bug == "random":
		return rand.Int()
	case len(names) == 0 && bug != "panic":
		return 0
	}
	items := q.Items[names[0]]
	first := items[0]
	if q.Items[names[0]] = slices.Delete(items, 0, 1); len(items) == 1 {
		delete(q.Items, names[0])
	}
	if bug != "count" {
		q.Total--
	}
	return first
}

func (q *Queues) Snapshot() Queues {
	if bug == "shallow-snapshot" {
		return Queues{maps.Clone(q.Items), q.Total, q.Last}
	}
	return Queues{cloneItems(q.Items), q.Total, q.Last}
}

func (q *Queues) Restore(s Queues) {
	switch bug {
	case "forgets-field":
		s.Total = q.Total
		q.Items = cloneItems(s.Items)
	case "merges":
		maps.Copy(q.Items, cloneItems(s.Items))
	case "shallow-restore":
		clear(q.Items)
		maps.Copy(q.Items, s.Items)
	default:
		q.Items = cloneItems(s.Items)
	}
	q.Total, q.Last = s.Total, s.Last
}

func cloneItems(items map[string][]int) map[string][]int {
	clone := map[string][]int{}
	for name, queue := range items {
		clone[name] = slices.Clone(queue)
	}
	return clone
}

var operations = rapid.Custom(func(t *rapid.T) Operation {
	return Operation{Queue: rapid.SampledFrom([]string{"a", "b: \"é\"\n"}).Draw(t, "queue"), Push: rapid.IntRange(0, 2).Draw(t, "push"), Tags: []string{}}
})

func countsItsItems(q *Queues) error {
	if len(slices.Concat(slices.Collect(maps.Values(q.Items))...)) != q.Total {
		return errors.New("the total is wrong")
	}
	if q.Total > 0 && q.Last.UnixNano == 0 {
		return errors.New("a command has had no time")
	}
	return nil
}

// hiddenClock stands for a function of another package, whose source the test does not read.
var hiddenClock func() time.Time

func TestMain(m *testing.M) {
	hiddenClock = time.Now
	effort.Main(m, 5)
}

func TestQueues(t *testing.T) { replicatest.Check(t, NewQueues, operations, countsItsItems) }

func TestPlantedBugsAreFoundAndOpenInTheStepper(t *testing.T) {
	for bug, want := range map[string]string{
		"map-order":        "determinism is violated.*the same value of the field Items",
		"clock":            "determinism is violated.*the same result",
		"random":           "determinism is violated.*the same result",
		"count":            "invariant is violated.*the total is wrong",
		"shallow-snapshot": "snapshot-restore is violated.*Snapshot must copy more: Items",
		"shallow-restore":  "snapshot-restore is violated.*Restore must copy more: Items",
		"forgets-field":    "snapshot-restore is violated.*Total is 0, but should be 1",
		"merges":           "snapshot-restore is violated.*Items.* but should be missing",
		"nil-or-empty":     "snapshot-restore is violated.*another result or effect after Restore",
		"panic":            "index out of range",
	} {
		t.Run(bug, func(t *testing.T) {
			t.Parallel()
			folder := t.TempDir()
			run := func(variables ...string) string {
				self, _ := os.Executable()
				child := exec.Command(self, "-test.run=^TestQueues$", "-test.timeout=2m", "-rapid.seed=1", "-rapid.checks=10", "-rapid.shrinktime=0")
				child.Dir, child.Env = folder, append(append(os.Environ(), bugVariable+"="+bug), variables...)
				output, _ := child.CombinedOutput()
				return string(output)
			}
			output := run()
			step := regexp.MustCompile(`QUORUMLAB_STEP=\S+`).FindString(output)
			if !regexp.MustCompile(`Shrunk \(faults: \d, operations: \d\): .*`+want).MatchString(output) || step == "" {
				t.Fatalf("the test prints:\n%s", output)
			}
			if steps := run(step); !strings.Contains(steps, "✗") || !strings.Contains(steps, "virtual time") {
				t.Errorf("the stepper prints:\n%s", steps)
			}
		})
	}
}
