package historyfile

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"testing/iotest"

	"quorumlab/checker/history"
	"quorumlab/checker/verdict"
)

// events returns one operation after another in EDN. Each is given as "F ARGUMENT = RESULT", or
// without a result if that repeats the argument, and has a process of its own.
func events(ops ...string) string {
	var text strings.Builder
	for i, op := range ops {
		f, values, _ := strings.Cut(op, " ")
		argument, result, differs := strings.Cut(values, " = ")
		if !differs {
			result = argument
		}
		fmt.Fprintf(&text, "{:process %d :type :invoke :f :%s :value %s}\n{:process %[1]d :type :ok :f :%[2]s :value %[4]s}\n", i, f, argument, result)
	}
	return text.String()
}

// TestGuessedModels checks the model and the verdict of files for which no model is given.
func TestGuessedModels(t *testing.T) {
	const crashedDrain = "{:process 9 :type :invoke :f :drain}{:process 9 :type :info :f :drain}"
	for _, c := range []struct {
		text, model string
		want        verdict.Status
	}{
		{events("write 1", "read nil = 1"), "register", verdict.Holds},
		{events("write 1", "read nil = 1", "cas [2 3]"), "cas", verdict.Violated},
		{events("write [1 5]", "write [2 6]", "read [1 nil] = [1 5]"), "kv", verdict.Holds},
		{events("write [[:w 3 1]]", "read [[:r 3 nil]] = [[:r 3 1]]", "read nil = [[:r 3 1]]"), "rw-register", verdict.Holds},
		{events("txn [[:r 3 nil]]", "txn [[:append 3 1]]", "txn [[:r 3 nil]] = [[:r 3 [1]]]"), "append", verdict.Holds},
		{events("add 1", "add 2", "read nil = 3"), "counter", verdict.Holds},
		{events("add 1", "add 2", "read nil = #{1 2}"), "set", verdict.Holds},
		{events("add [0 1]", "read [0 nil] = [0 1]"), "counter", verdict.Holds},
		{events("read nil = {0 5, 1 5}", "read nil = {0 4, 1 5}"), "bank", verdict.Violated},
		{events("acquire nil", "release nil", "acquire nil"), "mutex", verdict.Holds},
		{events("acquire nil", "acquire nil"), "mutex", verdict.Violated},
		{events("enqueue 1", "enqueue 2", "drain nil = [2 1]"), "total-queue", verdict.Holds},
		{events("enqueue 1", "enqueue 2", "drain nil = [1]"), "total-queue", verdict.Violated},
		{events("enqueue 1", "enqueue 2") + crashedDrain + events("drain nil = []"), "total-queue", verdict.Unknown},
		{events("enqueue 1", "enqueue 2", "dequeue nil = 2"), "queue", verdict.Violated},
		{"{:process 0 :type :ok :value [[:append 1 1]]}{:process 1 :type :ok :value [[:r 1 []]]}{:process 1 :type :ok :value [[:r 1 [1]]]}", "append", verdict.Holds},
		{"{:process 0 :type :ok :value [[:append 1 1]]}{:process 0 :type :ok :value [[:r 1 []]]}{:process 1 :type :ok :value [[:r 1 [1]]]}", "append", verdict.Violated},
	} {
		result, err := Check(t.Context(), strings.NewReader(c.text), CheckOptions{})
		if err != nil || result.Report.GuessedModel != c.model || result.Status != c.want {
			t.Errorf("%s%s with the model %q, %v; want %s with %s", c.text, result.Status, result.Model.Name, err, c.want, c.model)
		}
	}
}

// TestDrainOfFIFOQueue checks that a drain empties the queue, and that a crashed one may have.
func TestDrainOfFIFOQueue(t *testing.T) {
	for drains, want := range map[string]verdict.Status{
		events("drain nil = [1 2]"): verdict.Holds,
		events("drain nil = [1]"):   verdict.Violated,
		"{:process 9 :type :invoke :f :drain}" + events("drain nil = []"): verdict.Holds,
	} {
		result, err := Check(t.Context(), strings.NewReader(events("enqueue 1", "enqueue 2")+drains), CheckOptions{Model: mustModel("queue")})
		if err != nil || result.Status != want {
			t.Errorf("%s%s, %v, want %s", drains, result.Status, err, want)
		}
	}
}

// TestAmbiguousModels checks that no model is guessed unless exactly one fits.
func TestAmbiguousModels(t *testing.T) {
	for text, want := range map[string][]string{
		events("add 1"):                                 {"counter", "set"},
		events("read nil = 1"):                          {"counter", "kv"},
		events("txn [[:r 1 nil]]"):                      {"append", "rw-register"},
		events("write 1", "write 2", "read nil = #{2}"): nil,
		events("txn [[:write :x 1]]"):                   nil,
		events("echo 1"):                                nil,
	} {
		_, err := Check(t.Context(), strings.NewReader(text), CheckOptions{})
		if guess, ok := errors.AsType[*GuessError](err); !ok || !slices.Equal(guess.Candidates, want) {
			t.Errorf("%s%v, want the candidates %v", text, err, want)
		}
	}
}

// TestWrongModels checks that a wrong model is refused, and that only the right one is suggested.
func TestWrongModels(t *testing.T) {
	for _, c := range []struct{ text, given, suggested string }{
		{events("write [[:w 3 1]]"), "register", "rw-register"},
		{events("txn [[:w 3 1]]"), "list-append", "rw-register"},
		{events("add 1", "read nil = [1]"), "counter", "set"},
		{events("add 1", "read nil = 1"), "set-full", "counter"},
		{events("add 1"), "cas-register", ""},
		{events("write 1", "read nil = #{1}"), "mutex", ""},
	} {
		model, err := ModelNamed(c.given)
		if err != nil {
			t.Fatal(err)
		}
		_, _, err = Decode(strings.NewReader(c.text), DecodeOptions{Model: model})
		if _, suggested, _ := strings.Cut(fmt.Sprint(err), "try the model "); err == nil || suggested != c.suggested {
			t.Errorf("%s%v, want the suggestion %q", c.text, err, c.suggested)
		}
	}
}

// TestPrintedValues checks that anything that Clojure prints may be in a field that no check uses.
func TestPrintedValues(t *testing.T) {
	for _, value := range []string{
		`#object[java.net.Socket 0x5f3a4b84 "Socket[addr=/10.0.0.1]"]`, `#object["[B" 0x1e "[B@1e"]`, `#<Atom@1f: #<Foo a->b>>`,
		`#my.ns.Record{:a 1}`, `#my.Type[1 2]`, `#inst "2020-01-01T00:00:00Z"`, `#"\d+\"\s"`, `#'clojure.core/inc`, `#(inc %)`, `#=(f 1)`,
		`#:db{:id 1}`, `#::{:id 1}`, `^{:line 1} [1]`, `^:private x`, `22/7`, `##NaN`, `##-Inf`, `1e400`, `2r101`, `\newline`, `\]`, `\"`, `\é`,
		`@state`, `'(a b)`, `:two words`, `{:two words 1}`, `{:a 1 :a 2}`, `5f3a4b84-0000-4000`, `"\ud83d \0 \u12"`, "\"\xff\"",
		"#error {\n :cause \"a\nb\"\n :trace\n [[jepsen.core$fn__12 <init> \"core.clj\" 1]]}", strings.Repeat("[", 200) + strings.Repeat("]", 200),
	} {
		text := fmt.Sprintf("{:value %s, :process :nemesis, :type :info, :f :kill}\n"+
			"#jepsen.history.Op{:process 0, :debug %[1]s, :type :invoke, :f :write, :value 1}\n"+
			"{:process 0, :type :info, :f :write, :value 1, :error %[1]s}", value)
		ops, _, err := Decode(iotest.OneByteReader(strings.NewReader(text)), DecodeOptions{})
		if err != nil || len(ops) != 1 || ops[0].In != history.Some("1") {
			t.Errorf("%s: %v, %+v", value, err, ops)
		}
	}
}

// TestLogLayouts checks the times in each layout of jepsen.log.
func TestLogLayouts(t *testing.T) {
	for _, layout := range []string{
		"2021-02-26 23:39:%s{GMT}\tINFO\t[jepsen worker 1] jepsen.util: ",
		"INFO [2017-07-14 07:00:%s] jepsen worker 1 - jepsen.util ",
		"07:00:%s [jepsen worker 1] INFO  jepsen.util - ",
		"[2024-01-02T07:00:%s] INFO [jepsen.print] ",
	} {
		text := "Compiling the test\n" + fmt.Sprintf(layout, "01,300") + "1\t:invoke\t:write\t2\n" +
			fmt.Sprintf(layout, "02.305") + "1   :info   :write  2   timed out\n"
		ops, report, err := Decode(strings.NewReader(text), DecodeOptions{})
		if err != nil || len(ops) != 1 || report.Clock == history.LineNumbers || ops[0].Return != 1_005_000_000 || ops[0].Error != "timed out" {
			t.Errorf("%s%v, %+v", text, err, ops)
		}
	}
}

// TestLogWithRelativeTimes checks that the times before the entries of a log take precedence, and
// that an entry after anything else is not skipped.
func TestLogWithRelativeTimes(t *testing.T) {
	const prefix = "2024-12-18 01:04:10,882{GMT}\tINFO\t[jepsen worker 3] jepsen.util: "
	ops, _, err := Decode(strings.NewReader(prefix+"[ 23 ] 3\t:invoke\t:read\tnil\n"+prefix+"[ 57 ] 3\t:ok\t:read\t1\n"), DecodeOptions{})
	if err != nil || len(ops) != 1 || ops[0].Invoke != 23 || ops[0].Return != 57 {
		t.Errorf("%v, %+v", err, ops)
	}
	if _, _, err := Decode(strings.NewReader(prefix+"on n1 3\t:invoke\t:read\tnil\n"), DecodeOptions{}); err == nil {
		t.Error("an entry in an unknown layout was skipped")
	}
}

// TestSharedLists checks that lists which share their memory keep their own elements.
func TestSharedLists(t *testing.T) {
	lists := [][]string{{"1"}, {"1", "2", "3"}, {"1", "2"}, {"1", "4"}, {"1", "2", "3", "5", ":a"}, {"1", "2", "3", "6"}}
	var reads []string
	for _, list := range lists {
		reads = append(reads, fmt.Sprintf("txn [[:r 0 nil]] = [[:r 0 %v]]", list))
	}
	ops, _, err := Decode(strings.NewReader(events(reads...)), DecodeOptions{})
	if err != nil {
		t.Fatal(err)
	}
	for i, list := range lists {
		if got := ops[i].MicroOps[0].Out; !reflect.DeepEqual(got, list) {
			t.Errorf("read %v, want %v", got, list)
		}
	}
}

// TestStopInEachPhase cancels a check when a phase begins. A violation must survive that.
func TestStopInEachPhase(t *testing.T) {
	for phase, want := range map[string]struct {
		status  verdict.Status
		message string
	}{
		"read":   {verdict.Unknown, "history.unknown.reading-stopped"},
		"search": {verdict.Unknown, "history.unknown.stopped"},
		"shrink": {verdict.Violated, "history.linearizable.not-shrunk"},
	} {
		ctx, cancel := context.WithCancel(t.Context())
		result, err := Check(ctx, strings.NewReader(events("write 1", "write 2", "read nil = 1")), CheckOptions{
			Progress: func(begun string, _, _ int) {
				if begun == phase {
					cancel()
				}
			},
		})
		if cancel(); err != nil || result.Status != want.status || !result.Explanation.Has(want.message) {
			t.Errorf("%s: %s, %v, %v", phase, result.Status, result.Explanation, err)
		}
	}
}

// TestHistoriesThatProveNothing checks that no model passes a system in which nothing happened.
func TestHistoriesThatProveNothing(t *testing.T) {
	ended := func(outcome, op string) string { return strings.Replace(events(op), ":ok", outcome, 1) }
	const noSuccess, noWrite = "history.vacuous.no-successful-write", "history.vacuous.no-write"
	for _, c := range []struct{ model, initial, text, why string }{
		{"register", "", ended(":fail", "write 1") + events("read nil"), noSuccess},
		{"register", "", ended(":info", "write 1") + events("read nil"), noSuccess},
		{"register", "", ended(":info", "write 1") + events("read nil = 1"), ""},
		{"register", "", events("read nil"), ""},
		{"register", "0", events("read nil = 0"), ""},
		{"cas", "0", ended(":fail", "cas [0 1]") + events("read nil = 0"), noSuccess},
		{"append", "", ended(":fail", "txn [[:append 1 1]]") + events("txn [[:r 1 nil]]"), noSuccess},
		{"rw-register", "", events("txn [[:r 1 nil]]"), noWrite},
		{"set", "", ended(":fail", "add 1") + events("read nil = #{}"), noSuccess},
		{"set", "", events("read nil = #{}"), noWrite},
		{"counter", "", ended(":info", "add 1") + events("read nil = 0"), noSuccess},
		{"queue", "", ended(":fail", "enqueue 1") + events("dequeue nil"), noSuccess},
		{"total-queue", "", events("drain nil = []"), noWrite},
		{"bank", "", ended(":fail", "transfer {:from 0 :to 1 :amount 1}") + events("read nil = {0 5, 1 5}", "read nil = {0 5, 1 5}"), noSuccess},
		{"bank", "", events("read nil = {0 5, 1 5}", "read nil = {0 4, 1 6}"), ""},
	} {
		result, err := Check(t.Context(), strings.NewReader(c.text), CheckOptions{Model: mustModel(c.model), Initial: c.initial})
		want := verdict.Holds
		if c.why != "" {
			want = verdict.Unknown
		}
		if err != nil || result.Status != want || result.Explanation.ID != c.why {
			t.Errorf("%s: %s%s, %v, %v; want %s %s", c.model, c.text, result.Status, result.Explanation, err, want, c.why)
		}
	}
}
