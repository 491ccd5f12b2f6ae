package historyfile

import (
	"context"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"quorumlab/checker/history"
	"quorumlab/checker/verdict"
	"quorumlab/sim/render"
)

const (
	queueEDN = `{:process 0, :type :invoke, :f :enqueue, :value 1}
{:process 0, :type :ok, :f :enqueue, :value 1}
{:process 0, :type :invoke, :f :enqueue, :value 2}
{:process 0, :type :info, :f :enqueue, :value 2}
{:process 1, :type :invoke, :f :dequeue, :value nil}
{:process 1, :type :ok, :f :dequeue, :value 1}
{:process 1, :type :invoke, :f :dequeue, :value nil}
{:process 1, :type :ok, :f :dequeue, :value nil}
`
	lockEDN = `{:process 0, :type :invoke, :f :acquire, :value nil}
{:process 0, :type :ok, :f :acquire, :value 33}
{:process 0, :type :invoke, :f :release, :value nil}
{:process 0, :type :ok, :f :release, :value nil}
{:process 1, :type :invoke, :f :acquire, :value nil}
{:process 1, :type :ok, :f :acquire, :value 34}
`
	queueLines = `enqueue "1" 0 1|dequeue "1" 2 3|dequeue null 4 5`
	lockLines  = `acquire "33" 0 1|release null 2 3|acquire "34" 4 5`
)

// logOf converts EDN events to the lines that jepsen.util logs.
func logOf(edn string) string {
	return regexp.MustCompile(`\{:process (\d), :type (\S+), :f (\S+), :value (\S+)\}`).
		ReplaceAllString(edn, "INFO  jepsen.util - $1 $2 $3 $4")
}

// objectLines converts operations, separated by "|", to the format that Encode writes.
func objectLines(ops string) string {
	file := `{"format":"quorumlab-history","version":2}` + "\n"
	for op := range strings.SplitSeq(ops, "|") {
		f := strings.Fields(op)
		file += fmt.Sprintf(`{"process":1,"key":"q","f":%q,"value":%s,"invoke":%s,"return":%s,"type":"ok"}`, f[0], f[1], f[2], f[3]) + "\n"
	}
	return file
}

// TestQueuesAndLocksInEveryFormat decodes and checks valid and invalid queue and lock histories in
// each file format.
func TestQueuesAndLocksInEveryFormat(t *testing.T) {
	twice := strings.TrimSuffix(queueEDN, ":value nil}\n") + ":value 1}\n"
	stolen := strings.Replace(lockEDN, ":type :ok, :f :release", ":type :fail, :f :release", 1)
	fallen := strings.Replace(lockEDN, "34", "32", 1)
	const again, higher = "history.queue.duplicate", "history.lock.token-decreased"
	for name, c := range map[string]struct {
		text  string
		model history.Model
		why   string
	}{
		"queue edn": {queueEDN, mustModel("queue"), ""}, "queue log": {logOf(queueEDN), mustModel("queue"), ""},
		"queue lines": {objectLines(queueLines), mustModel("queue"), ""},
		"lock edn":    {lockEDN, mustModel("lock"), ""}, "lock log": {logOf(lockEDN), mustModel("lock"), ""},
		"lock lines":  {objectLines(lockLines), mustModel("lock"), ""},
		"keys":        {strings.ReplaceAll(strings.ReplaceAll(queueEDN, ":value ", ":value [:a "), "}", "]}"), mustModel("queue"), ""},
		"twice edn":   {twice, mustModel("queue"), again},
		"twice log":   {logOf(twice), mustModel("queue"), again},
		"twice lines": {objectLines(strings.Replace(queueLines, "null", `"1"`, 1)), mustModel("queue"), again},
		"stolen edn":  {stolen, mustModel("lock"), "history.lock.still-held"},
		"fallen log":  {logOf(fallen), mustModel("lock"), higher},
		"fallen lines": {
			objectLines(strings.Replace(lockLines, "34", "32", 1)), mustModel("lock"),
			higher,
		},
		"from nowhere": {objectLines(`dequeue "1" 0 1`), mustModel("queue"), "history.queue.never-enqueued"},
		"not held":     {objectLines(`release null 0 1`), mustModel("lock"), "history.lock.never-acquired"},
		"overtaken":    {objectLines(`enqueue "1" 0 1|enqueue "2" 2 3|dequeue "2" 4 5`), mustModel("queue"), "history.linearizable.no-order"},
	} {
		ops, report, err := Decode(strings.NewReader(c.text), DecodeOptions{Model: c.model})
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		roundTrip(t, ops)
		result, err := history.Check(context.Background(), ops, c.model, history.Options{Clock: report.Clock})
		if err != nil || (result.Status == verdict.Violated) != (c.why != "") || c.why != "" && !result.Explanation.Has(c.why) {
			t.Errorf("%s: %v %s: %s, want %q", name, err, result.Status, render.English(result.Explanation), c.why)
		}
	}
}

func TestQueueAndLockErrors(t *testing.T) {
	for _, c := range []struct {
		text  string
		model history.Model
		want  string
	}{
		{objectLines(queueLines), mustModel("lock"), `line 2, column 28: found the operation enqueue, expected an operation of the model lock: acquire, release; try the model queue`},
		{queueEDN, history.KV(), `line 1, column 32: found the operation enqueue, expected an operation of the model kv: `},
		{logOf(lockEDN), mustModel("queue"), `line 1, column 31: found the operation acquire, expected an operation of the model queue: enqueue, dequeue; try the model mutex`},
		{`{:process 0, :type :invoke, :f :drain}{:process 0, :type :ok, :value 3}`, mustModel("queue"), `found a drain that returned an integer`},
		{objectLines(`pop "1" 0 1`), mustModel("queue"), `line 2, column 28: found :f a string, "\"pop\"", expected read,`},
		{objectLines(`acquire "x" 0 1`), mustModel("lock"), `line 2, column 46: found an acquire that returned a string`},
		{strings.Replace(lockEDN, "33", ":x", 1), mustModel("lock"), `line 2, column 45: found an acquire that returned a keyword`},
		{strings.Replace(queueEDN, "1", "nil", 2), mustModel("queue"), `found an enqueue of nil`},
	} {
		_, _, err := Decode(strings.NewReader(c.text), DecodeOptions{Model: c.model})
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%v, want %q", err, c.want)
		}
	}
}
