package command

import (
	"bytes"
	"context"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"quorumlab/sim"
	"quorumlab/sim/render/rendertest"
	"quorumlab/tui/command/internal/cli"
)

// command runs a command line, which must end with a code.
func mustExit(t *testing.T, code int, args ...string) {
	t.Helper()
	var out, err bytes.Buffer
	if got := execute(context.Background(), args, cli.Streams{In: strings.NewReader(""), Out: &out, Err: &err}); got != code {
		t.Fatalf("quorumlab %s: exit code %d, want %d\n%s%s", strings.Join(args, " "), got, code, out.String(), err.String())
	}
}

// sound fails if a page complains, asks for anything elsewhere, or is wider than
// the screen.
func sound(t *testing.T, b *browser, where string) {
	t.Helper()
	for _, message := range b.errors() {
		t.Errorf("%s: %s", where, message)
	}
	if n := ask[int](b, `return performance.getEntriesByType("resource").length`); n != 0 {
		t.Errorf("%s: the page loads %d things", where, n)
	}
	if over := ask[int](b, `return document.documentElement.scrollWidth - window.innerWidth`); over > 0 {
		t.Errorf("%s: the page is %d pixels wider than the screen", where, over)
	}
}

// text returns the visible text of the first element that a selector finds.
func (b *browser) text(selector string) string {
	b.t.Helper()
	return ask[string](b, "return document.querySelector('"+selector+"').innerText")
}

// shows fails unless the text of an element matches a pattern of package rendertest. It waits for
// the text, because a page follows a link some time after the click.
func (b *browser) shows(selector, pattern string) {
	b.t.Helper()
	b.showsIn("en", selector, pattern)
}

// showsIn is like shows for a page in the language lang.
func (b *browser) showsIn(lang, selector, pattern string) {
	b.t.Helper()
	want := rendertest.MustCompile(lang, pattern)
	source := strings.TrimPrefix(want.String(), "(?m)") // JavaScript takes the flag as an argument.
	var got string
	b.call(http.MethodPost, "/execute/async", map[string]any{"args": []any{selector, source}, "script": `
		const [selector, source, done] = arguments, want = new RegExp(source, "m"), until = performance.now() + 10000;
		const look = () => {
			const e = document.querySelector(selector), got = e?.checkVisibility() ? e.innerText : "";
			want.test(got) || performance.now() > until ? done(got) : setTimeout(look, 10);
		};
		look();`}, &got)
	if !want.MatchString(got) {
		b.t.Errorf("%s lacks %q: %.600s", selector, pattern, got)
	}
}

// linearizableViolated matches the verdict that a run is not linearizable, after its symbol.
const linearizableViolated = `<verdict.property.linearizable>: <verdict.status.violated>`

// printed returns how many A4 pages the page takes on paper.
func (b *browser) printed() int {
	b.t.Helper()
	var pdf struct{ Data []byte }
	b.call(http.MethodPost, "/goog/cdp/execute", map[string]any{"cmd": "Page.printToPDF", "params": map[string]any{"preferCSSPageSize": true}}, &pdf)
	return len(regexp.MustCompile(`/Type /Page\b`).FindAll(pdf.Data, -1))
}

// suitsAllMedia checks a page on a phone in the dark, and on paper.
func suitsAllMedia(t *testing.T, b *browser, name string) {
	t.Helper()
	background := func() string { return ask[string](b, `return getComputedStyle(document.body).backgroundColor`) }
	b.keep(name + "-laptop")
	sound(t, b, name)
	light := background()
	b.screen(390, 844, true, "screen")
	b.keep(name + "-phone")
	sound(t, b, name+" on a phone")
	if background() == light {
		t.Errorf("%s is as light in the dark as by day: %s", name, light)
	}
	if cut := ask[int](b, `return [...document.querySelectorAll("td")].filter((e) => e.getBoundingClientRect().right > 390).length`); cut > 0 {
		t.Errorf("%s: a phone cuts off %d cells", name, cut)
	}
	b.screen(1280, 800, true, "print")
	if pages := b.printed(); pages < 1 || pages > 12 || background() != light {
		t.Errorf("%s is printed on %d pages of colour %s", name, pages, background())
	}
	b.screen(1280, 800, false, "screen")
}

func TestExportedPagesInABrowser(t *testing.T) {
	b := newBrowser(t)
	folder := t.TempDir()
	export := func(name string, code int, args ...string) {
		t.Helper()
		trace, page := filepath.Join(folder, name+".jsonl"), filepath.Join(folder, name+".html")
		if args != nil {
			mustExit(t, code, append(args, "--trace", trace)...)
		}
		mustExit(t, cli.ExitOK, "export", trace, "--out", page)
		b.open("file://" + page)
	}
	b.screen(1280, 800, false, "screen")
	export("cap", cli.ExitOK, "run", "cap-partition")
	b.shows("#values", `<playground.verdict.stale>`)
	suitsAllMedia(t, b, "export-values")
	b.press("m")
	b.shows("#caption", `✗ `+linearizableViolated)
	b.shows("#cards", `V: V1[^V]*V: V0`)
	b.shows("#messages", "Append")
	suitsAllMedia(t, b, "export")
	b.press("L", "g", ".", ".", ".", ",")
	b.shows("#position", " 2/")
	b.shows("#verdicts", `<stepper.property.holds-until>`)
	b.click("#verdicts button")
	b.shows("#last-step", `<narrate.event.receives Node=B From=N2 Content=V0>`)
	b.click("#full-state summary")
	b.shows("#state", "N1 Role: primary")

	// A lesson can be played and its questions answered, although the page has no simulator.
	export("lesson", cli.ExitOK, "run", "paxos-second-proposer", "--run", "one-value")
	b.press("g", "+", "+", "+", "+", "+", "+", " ")
	b.waitFor(`document.querySelector(".choice")`)
	b.clickAndWait(".choice")
	b.expect(`document.querySelector(".choice.wrong") && document.querySelector("#caption .why")`)
	b.clickAndWait("#next")
	b.shows("#messages", `Accept\s+2\.3`)

	export("zab", cli.ExitOK, "run", "zab-partition")
	b.waitFor(`document.querySelector(".partition")`) // It opens during the partition.

	// Runs of reference models, of explored worlds and of real nodes are pages like any other.
	export("model", cli.ExitViolated, "check", "register-single", "--set", "servers=2")
	b.press("L")
	b.shows("#variables", `\S`)
	b.shows("#last-step", `GetOk\(4, nothing\)`)
	sound(t, b, "model")
	export("world", cli.ExitViolated, "check", "primarybackup", "--set", "nodes=2", "--set", "reads=local", "--set", "replication=async")
	b.shows("#caption", linearizableViolated)
	recordIncarnation(t, filepath.Join(folder, "life.jsonl"), "", &sim.Disk{}, 1)
	export("life", 0)
	b.press("g", "G")
	b.shows("#cards", `<stepper.status.down>`)
	sound(t, b, "life")
}

func TestReportPageInABrowser(t *testing.T) {
	b := newBrowser(t)
	folder := t.TempDir()
	mustExit(t, cli.ExitOK, "report", "--protocols", "async-primary-backup,zab", "--seeds", "1", "--out", folder)
	b.screen(1280, 800, false, "screen")
	b.open("file://" + filepath.Join(folder, "report.html"))
	b.shows("#answer tbody td.cap", `AP`)
	if n := ask[int](b, `return document.querySelectorAll("figure svg").length`); n < 4 {
		t.Errorf("%d plots", n)
	}
	if n := ask[int](b, `return [...document.querySelectorAll("tbody .strips")].filter((e) => e.offsetParent).length`); n != 3 {
		t.Errorf("the three designs show the strips of %d failures", n)
	}
	suitsAllMedia(t, b, "report")
	b.click(".replay a")
	for range 6 { // The start, the partition, three writes, and the read.
		b.clickAndWait("#next")
	}
	b.shows("#values", `<playground.verdict.stale>`)
	b.press("m", "L")
	sound(t, b, "replay")
	b.open("file://" + filepath.Join(folder, "report.html"))
	b.click("details:has(.violation) > summary")
	reason := strings.TrimSuffix(b.text(".violation p"), ".")
	b.click(".violation .button")
	b.shows("#caption", regexp.QuoteMeta(reason))
	b.keep("report-witness")
	sound(t, b, "witness")
}

// The answer on transfers fits one screen of a laptop, and a cell of its outcomes leads to the split.
func TestTransfersReportInABrowser(t *testing.T) {
	b := newBrowser(t)
	folder := t.TempDir()
	mustExit(t, cli.ExitOK, "report", "--protocols", "zab,twopc,threepc,paxoscommit,bank", "--seeds", "1", "--out", folder)
	b.screen(1366, 768, false, "screen")
	b.open("file://" + filepath.Join(folder, "report.html"))
	b.click("#replicas .other")
	b.expect(`document.querySelector(".outcomes").getBoundingClientRect().bottom <= innerHeight && document.querySelector("#transfers h1").getBoundingClientRect().top >= 0`)
	b.keep("transfers-report")
	suitsAllMedia(t, b, "transfers-report")
	b.click(".outcomes .harm a")
	b.shows("#values", `<playground.verdict.transfer.split>`)
	b.keep("transfers-replay")
}

func TestHistoryPageOpensAtItsWitnessInABrowser(t *testing.T) {
	const operations, stale = 3000, 2001
	var events strings.Builder
	for i := range operations {
		f, value := []string{"write", "read"}[i%2], i/2
		if i == stale {
			value--
		}
		fmt.Fprintf(&events, `{"process":%d,"type":"ok","f":%q,"value":%d,"invoke":%d,"return":%d}`+"\n", i%5, f, value, 100*i, 100*i+50)
	}
	file, page := filepath.Join(t.TempDir(), "history.jsonl"), filepath.Join(t.TempDir(), "history.html")
	if err := os.WriteFile(file, []byte(events.String()), 0o644); err != nil {
		t.Fatal(err)
	}
	mustExit(t, cli.ExitViolated, "linearize", file, "--html", page)
	b := newBrowser(t)
	b.screen(1280, 800, false, "screen")
	b.open("file://" + page)
	b.keep("history-witness")
	const labelInView = `const bar = document.querySelector("rect.offender"), box = bar.getBoundingClientRect();
		return box.left >= 0 && box.right <= innerWidth ? bar.nextSibling.textContent : ""`
	if label := ask[string](b, labelInView); !strings.HasSuffix(label, "999") {
		t.Errorf("the page opens at %q, not at the stale read", label)
	}
	b.shows("#witness p", "999")
	b.shows("#witness button", "write")
}
