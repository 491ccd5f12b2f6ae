package historyfile

import (
	"bytes"
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"testing/iotest"

	"quorumlab/checker/effort"
	"quorumlab/checker/history"
	"quorumlab/checker/verdict"
	"quorumlab/sim/render"
	"quorumlab/sim/render/rendertest"
)

// TestFiles decodes and checks the files in testdata, which cover every format.
func TestFiles(t *testing.T) {
	for _, c := range []struct {
		file   string
		model  history.Model
		report Report
		count  int
		want   verdict.Status
		why    string
	}{
		{
			"stale-read.jsonl", mustModel("register"),
			Report{Format: "JSON", Open: 1},
			5, verdict.Violated,
			`<history.linearizable.stale-read ` +
				`Event=<history.event.read Client=<history.client Session=2> Value=V0 Key= When=<history.time.between ` +
				`From=12 ms To=14 ms>> Write=<history.write-by Writer=<history.client Session=1> Value=V1> ` +
				`At=<history.time.at Time=8 ms>>`,
		},
		{"blocked-read.jsonl", mustModel("cas"), Report{Format: "JSON", Open: 1}, 6, verdict.Holds, ""},
		{
			"lines.edn", mustModel("cas"),
			Report{
				Format: "EDN", Open: 1, Shifted: 1, Unused: []UnusedField{{"debug", 1}},
				Faults: []history.Fault{{From: 2500, To: 9500, Name: "start-partition", Details: `[:isolated {"n1" #{"n2" "n3"}}]`}},
			},
			6, verdict.Holds, "",
		},
		{
			"vector.edn", history.KV(),
			Report{Format: "EDN"},
			4, verdict.Violated,
			`<history.linearizable.stale-read Event=.*<history.time.between From=70 ns To=80 ns>.* ` +
				`Write=<history.write-by Writer=<history.client Session=1> Value=2> At=<history.time.at Time=40 ns>>`,
		},
		{
			"events.json", history.KV(),
			Report{Format: "JSON", Faults: []history.Fault{{From: 25, To: 60, Name: "pause", Details: `{"n1" "paused"}`}}},
			3, verdict.Violated,
			`<history.linearizable.stale-read Event=.*<history.time.between From=50 ns To=60 ns>.* ` +
				`Write=<history.write-by Writer=<history.client Session=0> Value=a/b> At=<history.time.at Time=40 ns>>`,
		},
		{
			"history.txt", mustModel("cas"),
			Report{Format: "text", Clock: history.LineNumbers, Faults: []history.Fault{{From: 3, To: 10, Name: "start-partition", Details: `[:isolated {"n1" #{"n2" "n3"}}]`}}},
			4, verdict.Holds, "",
		},
		{
			"jepsen.log", history.KV(),
			Report{Format: "text", Faults: []history.Fault{{From: 15e6, To: 50e6, Name: "kill", Details: `{"n1" :killed}`}}},
			3, verdict.Violated, `<history.unwritten-value Event=.*<history.time.between From=40 ms To=50 ms>.*>`,
		},
		{
			"register.log", mustModel("cas"),
			Report{Format: "text", Clock: history.LineNumbers, Open: 1, Faults: []history.Fault{{From: 5, To: 14, Name: "start", Details: ""}}},
			7, verdict.Holds, "",
		},
		{
			"register-bad.log", mustModel("cas"),
			Report{Format: "text", Clock: history.LineNumbers},
			3, verdict.Violated,
			`<history.linearizable.stale-read ` +
				`Event=<history.event.read Client=<history.client Session=2> Value=3 Key= When=<history.time.lines From=5 To=6>> ` +
				`Write=<history.write-by Writer=<history.client Session=0> Value=2> At=<history.time.line Line=4>>`,
		},
		{"appends.txt", history.KV(), Report{Format: "EDN", Clock: history.LineNumbers, Open: 1}, 7, verdict.Holds, ""},
		{
			"appends-bad.txt", history.KV(),
			Report{Format: "EDN", Clock: history.LineNumbers},
			3, verdict.Violated,
			`<history.linearizable.lost-append Writer=<history.client Session=0> Value="x 0 0 y" ` +
				`At=<history.time.line Line=2>>`,
		},
	} {
		t.Run(c.file, func(t *testing.T) {
			ops, report := decodeFile(t, filepath.Join("testdata", c.file))
			if len(report.Places) != len(ops) {
				t.Errorf("%d places for %d operations", len(report.Places), len(ops))
			}
			report.Places = nil
			if !reflect.DeepEqual(report, c.report) || len(ops) != c.count {
				t.Errorf("%+v, %d operations, want %+v, %d", report, len(ops), c.report, c.count)
			}
			result, err := history.Check(context.Background(), ops, c.model, history.Options{Clock: report.Clock})
			if err != nil || result.Status != c.want || !rendertest.Says(result.Explanation, c.why) {
				t.Errorf("%v %s: %s\nwant %s: %s", err, result.Status, render.English(result.Explanation), c.want, c.why)
			}
			roundTrip(t, ops)
		})
	}
}

// roundTrip fails the test unless encoding and decoding a history gives the same operations, apart
// from their IDs.
func roundTrip(t *testing.T, ops history.History) {
	t.Helper()
	ops = slices.Clone(ops)
	for i := range ops {
		ops[i].ID = i + 1
	}
	var file bytes.Buffer
	if err := Encode(&file, ops); err != nil {
		t.Fatal(err)
	}
	again, _, err := Decode(&file, DecodeOptions{})
	if err != nil || !reflect.DeepEqual(again, ops) {
		t.Errorf("%v: read %+v\nwrote %+v", err, again, ops)
	}
}

// TestEncode compares the output of Encode with the exact expected text.
func TestEncode(t *testing.T) {
	var file strings.Builder
	write := history.Operation{
		ID: 1, Session: 1, Node: "N1", Key: "V", Kind: history.Write, In: history.Some("V1"), Invoke: 1e6, Return: 2e6, Outcome: history.OK,
	}
	open := history.Operation{
		ID: 7, Session: 3, Kind: history.CAS, In: history.Some("<b>"), Invoke: 5, Return: history.Never, Outcome: history.Info, Error: "timeout",
	}
	if err := Encode(&file, history.History{write, open}, history.Fault{From: 1, To: 2, Name: "cut", Details: "N1 | N2"}); err != nil {
		t.Fatal(err)
	}
	const want = `{"format":"quorumlab-history","version":2,"operations":2}
{"process":1,"node":"N1","type":"ok","f":"write","key":"V","value":"V1","invoke":1000000,"return":2000000}
{"process":3,"type":"info","f":"cas","key":"","value":[null,"<b>"],"invoke":5,"return":null,"error":"timeout"}
{"process":"nemesis","type":"info","f":"cut","value":"N1 | N2","invoke":1,"return":2}
`
	if file.String() != want {
		t.Errorf("wrote\n%s\nwant\n%s", file.String(), want)
	}
	if err := Encode(io.Discard, history.History{{ID: 1}}); err == nil {
		t.Error("an impossible operation was written")
	}
}

const (
	header = `{"format":"quorumlab-history","version":2}` + "\n"
	goodOp = `{"process":1,"type":"ok","f":"write","key":"x","value":"a","invoke":0,"return":1}`
	invoke = "{:process 0, :type :invoke, :f :write, :value 1}\n"
)

// TestBadInput checks that every syntax error gives its position, what was found and what was
// expected.
func TestBadInput(t *testing.T) {
	replaced := func(old, fresh string) string { return header + strings.Replace(goodOp, old, fresh, 1) }
	for _, c := range []struct{ name, input, want string }{
		{"empty", "", "line 1: found an empty file, expected a history"},
		{"blank", " \n\n", "line 1: found an empty file"},
		{"no history", "hello\nworld", `line 1: found "hello", expected a history`},
		{"late no history", "\n\n\x00", "line 3: found"},

		{"other header", `{"format":"x","version":2}`, `line 1, column 11: found the format "x", expected "quorumlab-history"`},
		{"other version", `{"format":"quorumlab-history","version":1}`, `line 1, column 41: found version an integer, "1", expected 2`},
		{"no version", `{"format":"quorumlab-history"}`, `line 1, column 1: found version nothing`},
		{"too few", `{"format":"quorumlab-history","version":2,"operations":2}` + "\n" + goodOp, "found the end after 1 operations, expected 2"},
		{"cut", header + goodOp[:50], "line 2, column 51: found the end of the file, expected the end of the string begun in line 2, column 48; the file seems cut off"},
		{"no time", replaced(`"invoke":0,`, ""), `line 2, column 1: found a completion (ok) by process 1, expected its invocation before it`},
		{"fraction", replaced(`"invoke":0`, `"invoke":0.5`), `line 2, column 69: found the time a float, "0.5", expected an integer, in nanoseconds`},
		{"backwards", replaced(`"return":1`, `"return":-1`), "line 2, column 80: found a return before the invocation"},
		{"cas without values", replaced(`"write"`, `"cas"`), `line 2, column 54: found a cas of a string, "\"a\"", expected [EXPECTED NEW]`},
		{"not UTF-8", header + "{\xff}", "line 2, column 2: found bytes that are not UTF-8"},

		{"half a map", "{:process 0, :type :invoke,", "line 1, column 28: found the end of the file, expected } for the one opened in line 1, column 1; the file seems cut off"},
		{"half a vector", "[" + invoke, "line 2, column 1: found the end of the file, expected more events, or ]"},
		{"half a string", `{:process 0, :error "x`, "expected the end of the string begun in line 1, column 21"},
		{"after the vector", "[]{}", "line 1, column 3: found '{', expected the end of the file"},
		{"odd map", "{:process 0 :type}", "line 1, column 13: found a key without a value"},
		{"key twice", "{:process 0 :process 1}", `line 1, column 13: found the key ":process" again`},
		{"deep", "{:process " + strings.Repeat("[", 2000), "found more than 1000 nested collections"},
		{"bad number", "{:process 0x1}", `line 1, column 11: found "0x1", expected a number`},
		{"bad escape", `{:process "\q"}`, `found "\\q", expected an escape`},
		{"half a surrogate", `{"process":"\ud83d"}`, `expected an escape`},
		{"bad tag", `{:process # 1}`, "found #, expected a tag"},
		{"EDN not UTF-8", "{:process \xff}", "line 1, column 11: found bytes that are not UTF-8"},
		{"no map", "[1]", `line 1, column 2: found an integer, "1", expected a map`},
		{"bad process", "{:process -1 :type :invoke :f :read}", `line 1, column 11: found :process an integer, "-1"`},
		{"no type", "{:process 0}", `line 1, column 1: found :type nothing, expected :invoke, :ok, :fail or :info`},
		{"bad type", "{:process 0 :type :maybe}", `line 1, column 19: found :type a keyword, ":maybe", expected :invoke, :ok, :fail or :info`},
		{"bad f", "{:process 0 :type :invoke :f :echo}", `line 1, column 30: found :f a keyword, ":echo", expected read, write,`},
		{"an add", "{:process 0 :type :invoke :f :add :value 1}", `found :f a keyword, ":add", expected read,`},
		{"bad time", "{:process 0 :type :invoke :f :read :time 1.5}", `found the time a float, "1.5", expected an integer, in nanoseconds`},
		{"bad cas", "{:process 0 :type :invoke :f :cas :value 3}", `found a cas of an integer, "3", expected [EXPECTED NEW]`},
		{"bad transfer", "{:process 0 :type :invoke :f :transfer :value {:from 3}}", `line 1, column 47: found a transfer of a map, "{:from 3}", expected a map, {:from KEY, :to KEY, :amount NUMBER}`},
		{"bad step", "{:process 0 :type :invoke :value [[:r 1 nil] [:push 1 2]]}", `line 1, column 47: found a keyword, ":push", expected :append, :w or :r`},
		{"ok first", "{:process 0, :type :ok, :f :write, :value 1}", "line 1, column 1: found a completion (ok) by process 0, expected its invocation before it"},
		{"two invocations", invoke + invoke, "line 2, column 1: found a second invocation by process 0, expected a completion of its first, in line 1"},
		{"two without process", "{:type :invoke, :f :read}{:type :invoke, :f :read}", "expected a :process that tells it from the one in line 1"},
		{"other f", invoke + "{:process 0, :type :ok, :f :read, :value 1}", "line 2, column 28: found the completion of a read, expected that of the write invoked in line 1"},
		{"other value", invoke + "{:process 0, :type :ok, :f :write, :value 2}", `line 2, column 43: found another value, "2", expected that invoked in line 1, "1"`},
		{"time later on", invoke + "{:process 1, :type :invoke, :f :write, :value 1, :time 1}", "line 2, column 1: found an event with other times"},
		{"key left out", "{:process 1, :type :invoke, :f :write, :value [2 1]}" + invoke, `found a value without a key, an integer, "1", expected [KEY VALUE], as in line 1`},

		{"text without value", "0\t:invoke\t:read\n", "line 1, column 16: found the end of the file, expected a value"},
		{"text with more", "0\t:invoke\t:write\t3 4\n", `line 1, column 19: found "4" after the value`},
		{"text in the middle", "0\t:invoke\t:read\tnil\nhello\n", `line 2, column 6: found the end of the file, expected a value`},
		{"log without value", "INFO  jepsen.util - 0\t:invoke\t:read\n", "line 1, column 36: found the end of the file"},
	} {
		t.Run(c.name, func(t *testing.T) {
			ops, _, err := Decode(strings.NewReader(c.input), DecodeOptions{})
			if err == nil || !strings.Contains(err.Error(), c.want) {
				t.Errorf("%v\nwant %s (read %d operations)", err, c.want, len(ops))
			}
		})
	}
}

// TestSingleOpTransactions checks that a read or an add of a set, counter or bank is decoded as a
// transaction.
func TestSingleOpTransactions(t *testing.T) {
	const add = `{:process 0, :type :invoke, :f :add, :value 7}{:process 0, :type :ok, :f :add, :value 7}`
	const read = `{:process 0, :type :invoke, :f :read}{:process 0, :type :ok, :f :read, :value `
	for _, c := range []struct {
		text  string
		model history.Model
		want  []history.MicroOp
	}{
		{add, mustModel("set"), []history.MicroOp{{In: "7"}}},
		{add, mustModel("counter"), []history.MicroOp{{In: "7"}}},
		{read + "#{2 1}}", mustModel("set"), []history.MicroOp{{Read: true, Out: []string{"2", "1"}}}},
		{read + "7}", mustModel("counter"), []history.MicroOp{{Read: true, Out: []string{"7"}}}},
		{read + "{0 9, 1 nil}}", mustModel("bank"), []history.MicroOp{{Key: "0", Read: true, Out: []string{"9"}}, {Key: "1", Read: true}}},
	} {
		ops, _, err := Decode(strings.NewReader(c.text), DecodeOptions{Model: c.model})
		if err != nil || len(ops) != 1 || ops[0].Kind != history.Txn || !reflect.DeepEqual(ops[0].MicroOps, c.want) {
			t.Errorf("%s: %+v, %v, want %+v", c.text, ops, err, c.want)
		}
	}
}

// endlessReader is an io.Reader that returns "x" forever and counts the bytes read.
type endlessReader struct{ read int }

func (e *endlessReader) Read(p []byte) (int, error) {
	for i := range p {
		p[i] = 'x'
	}
	e.read += len(p)
	return len(p), nil
}

// TestEndlessLine checks that Decode gives up on an endless line after a bounded number of bytes.
func TestEndlessLine(t *testing.T) {
	for _, start := range []string{"INFO ", ";", header, "{:process ", "{:process \""}[:effort.Of(1, 2, 5)] {
		var source endlessReader
		_, _, err := Decode(io.MultiReader(strings.NewReader(start), &source), DecodeOptions{})
		var fault *SyntaxError
		if !errors.As(err, &fault) || !strings.Contains(err.Error(), "more than 16 MiB") || source.read > 64<<20 {
			t.Errorf("%q: %v after %d bytes", start, err, source.read)
		}
	}
}

// TestReadFails checks that Decode returns the reader's error, wherever in the input it occurs.
func TestReadFails(t *testing.T) {
	broken := errors.New("disk on fire")
	for _, start := range []string{"", header + `{"id"`, "{:process", `{:process "`, "{:process 0 ", "INFO  jepsen.util"} {
		_, _, err := Decode(io.MultiReader(strings.NewReader(start), iotest.ErrReader(broken)), DecodeOptions{})
		if !errors.Is(err, broken) {
			t.Errorf("%q: %v", start, err)
		}
	}
}

// TestValues checks that equal values are decoded to the same text, in EDN and in JSON.
func TestValues(t *testing.T) {
	for _, c := range []struct{ text, want string }{
		{"3", "3"},
		{"3N", "3"},
		{"+03", "3"},
		{"-0", "0"},
		{"-3", "-3"},
		{`"3"`, "3"},
		{"3.0", "3"},
		{"3.50M", "3.5"},
		{"true", "true"},
		{":a/b", ":a/b"},
		{`"a b"`, "a b"},
		{"a", "a"},
		{`\a`, `\a`},
		{`\(`, `\(`},
		{`"\u00e9\n"`, "é\n"},
		{`"\ud83d\ude00\/"`, "😀/"},
		{"[1 [2]]", "[1 [2]]"},
		{"[1,[2]]", "[1 [2]]"},
		{"(1 2)", "[1 2]"},
		{"#{2 1}", "#{1 2}"},
		{"{:b 1, :a 2}", "{:a 2, :b 1}"},
		{`{"b":null, "a" : [true]}`, `{"a" [true], "b" nil}`},
		{`{"b" :c}`, `{"b" :c}`},
		{"#foo/bar 7", "7"},
		{`""`, ""},
		{"#_ 1 2", "2"},
		{"; x\n5", "5"},
		{"-", "-"},
		{"-1/2", "-1/2"},
		{"##NaN", "##NaN"},
	} {
		var f form
		edn := newEDNReader(iotest.OneByteReader(strings.NewReader(c.text)))
		if edn.readForm(&f); edn.err != nil || edn.flaw != nil || f.value() != history.Some(c.want) {
			t.Errorf("%s: %v %v, want %q", c.text, f.value(), edn.err, c.want)
		}
	}
}

// TestAmbiguousScalars checks that a string differs from the number, boolean or keyword that looks
// the same, and that the kind which occurs first keeps its plain text.
func TestAmbiguousScalars(t *testing.T) {
	for written, answers := range map[string][2]string{
		"1": {"1", `"1"`}, `"1"`: {`"1"`, "1"}, "true": {"true", `"true"`}, ":a": {":a", `"a"`},
	} {
		for i, answer := range answers {
			ops, _, err := Decode(strings.NewReader("{:process 0, :type :invoke, :f :write, :value "+written+"}{:process 0, :type :ok, :f :write}"+
				"{:process 0, :type :invoke, :f :read}{:process 0, :type :ok, :f :read, :value "+answer+"}"), DecodeOptions{Model: mustModel("register")})
			if err != nil {
				t.Fatal(err)
			}
			want := []verdict.Status{verdict.Holds, verdict.Violated}[i]
			if found, err := history.Check(context.Background(), ops, mustModel("register"), history.Options{}); err != nil || found.Status != want || ops[0].In != history.Some(strings.Trim(written, `"`)) {
				t.Errorf("%s is written and %s read: %v %v, %v, want %s", written, answer, found.Status, err, ops[0].In, want)
			}
		}
	}
}

func TestFoundValueIsDecodedLikeARead(t *testing.T) {
	for completion, want := range map[string]verdict.Status{
		":type :fail, :refused true, :found 1":   verdict.Holds,
		`:type :fail, :refused true, :found "1"`: verdict.Violated,
		":type :fail, :found 7":                  verdict.Violated,
		":type :fail, :found 2":                  verdict.Holds,
		":type :info, :found 7":                  verdict.Holds,
		":type :ok, :refused true, :found 1":     verdict.Holds,
	} {
		ops, _, err := Decode(strings.NewReader("{:process 0, :type :invoke, :f :write, :value 1}{:process 0, :type :ok, :f :write}"+
			"{:process 0, :type :invoke, :f :cas, :value [2 3]}{:process 0, :f :cas, "+completion+"}"), DecodeOptions{Model: mustModel("cas")})
		if err != nil {
			t.Fatal(err)
		}
		if result, err := history.Check(t.Context(), ops, mustModel("cas"), history.Options{}); err != nil || result.Status != want {
			t.Errorf("%s: %s; error: %v", completion, result.Status, err)
		}
	}
}

// TestUnusualValidInput decodes variants of the formats that occur in histories from other tools.
func TestUnusualValidInput(t *testing.T) {
	for name, input := range map[string]string{
		"windows line ends": strings.ReplaceAll(header+goodOp+"\n", "\n", "\r\n"),
		"no last line end":  header + goodOp,
		"list":              "(" + invoke + ")",
		"ok without value":  invoke + "{:process 0, :type :ok, :f :write}",
		"process after a crash": invoke + "{:process 0, :type :info, :f :write, :value 1, :error \"x\"}" +
			"{:process 0, :type :invoke, :f :write, :value 2}",
		"node":                  "{:process 0, :type :invoke, :f :write, :value 1, :node \"n1\"}",
		"no process":            `[{"type":"invoke","f":"read"},{"type":"ok","f":"read","value":null}]`,
		"a mark":                "\ufeff" + invoke,
		"value only behind":     "{:process \"a\", :type :invoke, :f :write}{:process \"a\", :type :ok, :f :write, :value 1}",
		"value only before":     "{:process 0, :type :invoke, :f :read, :value 1}{:process 0, :type :ok, :f :read}",
		"transaction without f": "{:process 0, :type :invoke, :value [[:r 1 nil]]}{:process 0, :type :ok, :value [[:r 1 [2]]]}",
	} {
		if ops, _, err := Decode(strings.NewReader(input), DecodeOptions{}); err != nil || len(ops) == 0 {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// TestFileOrderOverridesTimes checks that events keep their order in the file if their times are
// equal or decrease.
func TestFileOrderOverridesTimes(t *testing.T) {
	const input = `{:process 0, :type :invoke, :f :write, :value 1, :time 10}
		{:process 0, :type :ok, :f :write, :value 1, :time 20}
		{:process 1, :type :invoke, :f :read, :value nil, :time 20}
		{:process 1, :type :ok, :f :read, :value nil, :time 15}`
	ops, report, err := Decode(strings.NewReader(input), DecodeOptions{})
	if err != nil || report.Shifted != 2 {
		t.Fatalf("%+v %v", report, err)
	}
	if result, err := history.Check(t.Context(), ops, mustModel("register"), history.Options{}); err != nil || result.Status != verdict.Violated {
		t.Errorf("%s", result.Status)
	}
}

// FuzzDecode checks that Decode never panics, that its errors have a position, and that every
// decoded history survives a round trip.
func FuzzDecode(f *testing.F) {
	files, err := filepath.Glob("testdata/*.*")
	if err != nil || len(files) == 0 {
		f.Fatal("no seeds", err)
	}
	for _, path := range files {
		data, err := os.ReadFile(path)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(data)
	}
	for _, seed := range []string{
		"", "[", "#_", header + goodOp, header + "{}", objectLines(queueLines), objectLines(lockLines),
		invoke, "[#a{}]", `{:process "\u12`, queueEDN, lockEDN, logOf(queueEDN), logOf(lockEDN),
		"INFO jepsen.util - 0 :ok :cas [1 2]", `{:process 0 :type :invoke :f :cas :key "x" :value ["" "a"]}`,
		`{:process 0, :type :invoke, :f :txn, :value [[:append :x 1] [:r :x nil]]}` +
			`{:process 0, :type :ok, :f :txn, :value [[:append :x 1] [:r :x [1]]]}`,
	} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		ops, _, err := Decode(bytes.NewReader(data), DecodeOptions{})
		if err != nil {
			var fault *SyntaxError
			if !errors.As(err, &fault) || fault.Line < 1 || fault.Column < 0 || fault.Found == "" || fault.Expected == "" {
				t.Fatalf("an error without a place: %v", err)
			}
			return
		}
		roundTrip(t, ops)
	})
}

// TestRoundTrip encodes and decodes the operations that no file in testdata has.
func TestRoundTrip(t *testing.T) {
	transfer := history.Operation{Kind: history.Transfer, Key: "a", To: "b", Amount: 4, Return: 1, Outcome: history.OK, Swapped: true}
	readsValue, readsAbsent, refused := transfer, transfer, transfer
	readsValue.ReadKey, readsValue.Out = "c", history.Some("6")
	readsAbsent.ReadKey = "d"
	refused.ReadKey, refused.Swapped = "d", false
	microOps := []history.MicroOp{{Key: "x", Read: true, Out: []string{"1"}}, {Key: "y", In: "2"}, {Key: "y", Read: true}}
	roundTrip(t, history.History{
		transfer, readsValue, readsAbsent, refused,
		{Kind: history.CAS, Key: "x", In: history.Some("1"), Found: history.Some("2"), Return: 1, Outcome: history.OK},
		{Session: 2, Client: "b", Kind: history.Txn, MicroOps: microOps, Invoke: 5, Return: 9, Outcome: history.OK},
		{Session: 2, Kind: history.Txn, MicroOps: microOps[2:], Invoke: 9, Return: history.Never, Outcome: history.Info, Error: "timeout"},
	})
}

// mustModel returns the model with the given name.
func mustModel(name string) history.Model {
	all := history.Models()
	return all[slices.IndexFunc(all, func(m history.Model) bool { return m.Name == name })]
}
