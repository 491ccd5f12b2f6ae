package command

import (
	"encoding/json"
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"quorumlab/reports/site"
	"quorumlab/scenarios"
	"quorumlab/sim/render/rendertest"
	"quorumlab/tui/command/internal/cli"
)

// click clicks what a selector finds as a person would: it must be there to be seen, and
// nothing may cover it.
func (b *browser) click(selector string) {
	b.t.Helper()
	var found map[string]string
	b.call(http.MethodPost, "/element", map[string]any{"using": "css selector", "value": selector}, &found)
	for _, element := range found {
		b.call(http.MethodPost, "/element/"+element+"/click", map[string]any{}, nil)
	}
}

// simulating opens a page of the site, and waits until the simulator runs.
func simulating(b *browser, url string) {
	b.t.Helper()
	b.call(http.MethodPost, "/timeouts", map[string]any{"script": 120_000}, nil) // a busy machine takes long to compile it
	b.open(url)
	b.call(http.MethodPost, "/execute/async", map[string]any{"args": []any{}, "script": `
		const done = arguments[0], look = () => document.getElementById("loading") ? setTimeout(look, 10) : done();
		look();`}, nil)
}

// TestSiteInABrowser: on a phone, a laptop and a projector somebody opens a lesson, comes to its
// violation and prevents it, by clicks alone; and a link leads others to the same moment.
func TestSiteInABrowser(t *testing.T) {
	b := newBrowser(t)
	folder := t.TempDir()
	mustExit(t, cli.ExitOK, "site", folder)
	page := "file://" + filepath.Join(folder, "index.html")
	for _, screen := range []struct {
		name          string
		width, height int
		dark          bool
	}{{"phone", 390, 844, true}, {"laptop", 1280, 800, false}, {"projector", 1920, 1080, false}} {
		b.screen(screen.width, screen.height, screen.dark, "screen")
		simulating(b, page)
		b.keep("site-contents-" + screen.name)
		b.shows("#contents", "The CAP proof")
		b.click(`#contents a[href*="cap-partition"]`)
		b.shows("#narration", "Two nodes, N1 and N2")
		for clicks := 0; !rendertest.Says(b.text("#narration"), `\A✗ <verdict.property.linearizable>`); clicks++ {
			if b.click(`[data-key="n"]`); clicks > 30 {
				t.Fatalf("%s: Next does not lead to the violation: %s", screen.name, b.text("#narration"))
			}
		}
		b.shows("#summary", "V1\tV0")
		b.keep("site-violation-" + screen.name)
		b.click(`[data-does="X"]`)
		b.shows("#narration", `<stepper.notice.no-longer-violated>`)
		b.click(".node") // crashes N1
		if got := b.text("#picture"); !rendertest.Says(got, `<stepper.status.down>`) {
			t.Errorf("%s: N1 has crashed and the picture says %q", screen.name, got)
		}
		b.keep("site-crash-" + screen.name)
		if over := ask[int](b, `return document.documentElement.scrollWidth - window.innerWidth`); over > 0 {
			t.Errorf("%s: the page is %d pixels wider than the screen", screen.name, over)
		}
	}
	b.click("#copy")
	where, state := ask[string](b, `return location.href`), b.text("#position")+b.text("#summary")+b.text("#diagram")
	var tab struct{ Handle string }
	b.call(http.MethodPost, "/window/new", map[string]any{"type": "tab"}, &tab)
	b.call(http.MethodPost, "/window", map[string]any{"handle": tab.Handle}, nil)
	b.screen(1920, 1080, false, "screen")
	simulating(b, where)
	if got := b.text("#position") + b.text("#summary") + b.text("#diagram"); got != state {
		t.Errorf("%s shows\n%s\nand was copied from\n%s", where, got, state)
	}
	simulating(b, page+"#scenario=cap-partition&run=figure-3-answer&seed=1&step=1000000")
	if got := b.text("#inbox"); !rendertest.Says(got, `\A<page.inbox-empty>\z`) {
		t.Errorf("at the end of a run what may happen next is %q", got)
	}
	firstLesson(b, page)
	sameAsHere(t, b)
	for _, message := range b.errors() {
		t.Error(message)
	}
}

// firstLesson is TestFirstLesson in a browser: start, a prediction, the violation, its
// prevention and the next lesson, by the buttons on the page. It ends in Chinese.
func firstLesson(b *browser, page string) {
	const next = `[data-key="n"]`
	ask[any](b, `localStorage.clear(); return null`)
	b.screen(1280, 800, false, "screen")
	// The page is about to write its position into the address when the reader leaves.
	ask[any](b, `document.getElementById("home").click(); saveAddress(); return null`)
	b.shows("#contents", `<page.start-here>`)
	for _, step := range []struct{ click, then string }{
		{".here", "one application"},
		{next, "n1 runs the whole application"},
		{next, "For how long do the"},
		{"#prediction", ""},
		{"#reveal", `<page.your-prediction>six`},
		{next, `<narrate.fault.crash Node=n1>`},
		{next, "122"},
		{`[data-does="X"]`, `<stepper.notice.no-longer-violated>`},
		{next, `<stepper.ending.given-up>`},
		{`[data-does="n"]`, "three servers run it"},
	} {
		b.click(step.click)
		if step.click == "#prediction" {
			b.press("s", "i", "x")
		}
		b.shows("#narration", step.then)
	}
	b.press("G")
	b.keep("site-ending")
	b.click(`[data-does="n"]`)
	b.shows("#title", "A chain of tiers")
	b.click(`[data-key="i"]`)
	b.shows("#terms", ": ")
	b.keep("site-terms")
	b.click("dialog button")
	b.click("#home")
	b.shows("#contents", "✓ One application")
	b.shows(".here", `<page.next-lesson>A chain of tiers`)
	b.click("#contents input")
	b.shows("#library", "zab-observer")

	b.open("about:blank")
	simulating(b, page+"#scenario=cap-partition&run=figure-3-answer&seed=1&step=23&lang=zh")
	b.showsIn("zh", "#narration", `<verdict.property.linearizable>`)
	b.showsIn("zh", "#picture", `<stepper.status.leader>`)
	b.showsIn("zh", "#buttons", `<page.next>`)
	b.keep("site-chinese")
	b.open("about:blank")
	simulating(b, page)
}

// sameAsHere: what the browser shows at the end of a lesson of each chapter, its hash included,
// is what this machine makes of it.
func sameAsHere(t *testing.T, b *browser) {
	lab, err := scenarios.NewLab()
	if err != nil {
		t.Fatal(err)
	}
	here := site.NewSession(lab)
	var chapters []struct{ Lessons []struct{ Name string } }
	if err := json.Unmarshal(here.Handle([]byte(`{"do":"contents"}`)), &chapters); err != nil || len(chapters) != 10 {
		t.Fatalf("%d chapters: %v", len(chapters), err)
	}
	for _, chapter := range chapters {
		name := chapter.Lessons[0].Name
		command := `{"do":"open","link":{"scenario":"` + name + `","seed":"1","step":"1000000"}}`
		want := string(here.Handle([]byte(command)))
		if got := ask[string](b, "return quorumlab('"+command+"')"); got != want || !strings.Contains(want, `"Hash":"`) {
			t.Errorf("%s: the browser shows\n%.2000s\nand this machine\n%.2000s", name, got, want)
		}
	}
}
