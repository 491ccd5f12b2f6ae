package command

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"quorumlab/reports/site"
	"quorumlab/scenarios/builtin"
	"quorumlab/tui/command/internal/cli"
)

// TestSiteInABrowser builds the site once, and uses it as a visitor would. The parts share one browser,
// because starting the simulator takes seconds.
func TestSiteInABrowser(t *testing.T) {
	b := newBrowser(t)
	folder := t.TempDir()
	mustExit(t, cli.ExitOK, "site", folder)
	b.screen(1366, 768, false, "screen")
	b.part("lessons without the simulator", func() { playsWithoutSimulator(b, folder) })
	page := "file://" + folder + "/index.html"
	b.openSite(page)
	b.part("lesson by clicks", func() { playsLessonByClicks(b) })
	b.part("challenge by clicks", func() { solvesChallengeByClicks(b) })
	b.part("question by clicks", func() { asksQuestionByClicks(b) })
	b.part("examples of questions", func() { answersExamples(b) })
	b.part("history by clicks", func() { drawsHistoryByClicks(b) })
	b.part("places", func() { keepsPlaces(b) })
	b.part("switches", func() { switchesOptions(b) })
	b.part("picture in the README", func() { showsReadmePicture(b) })
	b.part("keyboard", func() { worksByKeyboard(b) })
	b.part("playground", func() { worksAsPlayground(b) })
	b.part("experiment", func() { replaysPartition(b, page) })
	b.part("transfers", func() { aimsFailures(b, page) })
	b.part("leaving a lesson", func() { asksBeforeLeavingLesson(b) })
	b.part("unsaved work", func() { keepsUnsavedWork(b) })
	b.part("dragging", func() { partitionsByDragging(b) })
	b.part("frame rate", func() { holdsFrameRate(b) })
	b.part("sizes", func() { fitsAllScreens(b) })
	b.part("order of messages", func() { drawsMessagesInOrder(b) })
	b.part("reduced motion", func() { honoursReducedMotion(b) })
	b.part("same as native", func() { agreesWithNativeCode(b) })
	b.part("links", func() { followsLinks(b, page) })
	b.part("own course", func() { servesOwnCourse(b) })
}

// part runs f as a subtest, which also fails if the page reports an error.
func (b *browser) part(name string, f func()) {
	parent := b.t
	defer func() { b.t = parent }()
	parent.Run(name, func(t *testing.T) {
		b.t = t
		f()
		for _, message := range b.errors() {
			t.Error(message)
		}
	})
}

// openSite loads a page of the site afresh, and waits until it has opened its address.
func (b *browser) openSite(url string) {
	b.t.Helper()
	b.open("about:blank")
	b.open(url)
	b.waitFor(`player.mode !== "busy"`)
}

// goTo follows a link within the site, and waits until the page has opened it and stands still.
func (b *browser) goTo(fragment string) {
	b.t.Helper()
	await[any](b, `savedWork = view?.Work;
	await new Promise((resolve) => {
		addEventListener("hashchange", resolve, { once: true });
		history.replaceState(null, "", "#elsewhere");
		location.hash = "`+fragment+`";
	});
	while (player.mode === "busy") await new Promise(requestAnimationFrame);
	await pause();`)
}

// clickAndWait clicks what a selector finds, and waits until the run has come to rest.
func (b *browser) clickAndWait(selector string) {
	b.t.Helper()
	b.click(selector)
	b.waitForRest()
}

// setSpeed moves the speed slider, so that animations run 2 to the power of exponent times as fast.
func (b *browser) setSpeed(exponent int) {
	b.t.Helper()
	ask[any](b, fmt.Sprintf(`byId("speed").value = %d; drawSpeed(); return null`, exponent))
}

// expect fails the test unless a JavaScript expression is true.
func (b *browser) expect(expression string) {
	b.t.Helper()
	if !ask[bool](b, "return Boolean("+expression+")") {
		b.t.Errorf("%s is false at %s", expression, ask[string](b, "return location.hash"))
	}
}

// playsWithoutSimulator serves the site but withholds the simulator. The home page must play its run anyway, and
// the first lesson must play into the second. An intervention waits for the simulator.
func playsWithoutSimulator(b *browser, folder string) {
	const maxBytes = 600_000
	scripts, _ := filepath.Glob(folder + "/lessons/*/*.js")
	for _, script := range scripts {
		if size := fileSize(b.t, script) + fileSize(b.t, folder+"/index.html"); size > maxBytes {
			b.t.Errorf("%s needs %d bytes with the page", script, size)
		}
	}
	released := make(chan struct{})
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/simulator.js" {
			select {
			case <-released:
			case <-b.t.Context().Done():
			}
		}
		http.FileServer(http.Dir(folder)).ServeHTTP(w, r)
	}))
	b.t.Cleanup(server.Close)
	b.open(server.URL)
	b.shows("#caption", `<page.demo.election>`)
	b.waitFor(`document.querySelector(".node.leads") && document.querySelector(".message")`)
	b.expect(`document.querySelectorAll(".node").length === 5 && !document.body.dataset.simulator`)
	b.keep("home")
	b.click("#start")
	b.waitFor(`document.body.dataset.page === "stage" && document.querySelector(".replica") && document.querySelector("#caption .about")`)
	for clicks := 0; ask[string](b, "return view.Link.scenario") == "one-application"; clicks++ {
		if b.clickAndWait("#next"); clicks > 30 {
			b.t.Fatalf("Next does not lead to the next lesson: %s", b.text("#caption"))
		}
	}
	b.click(`[data-node="1"]`)
	b.shows("#loading", `<page.loading.download>`)
	close(released)
	b.waitFor(`byId("menu").open && !byId("loading")`)
	b.clickAndWait(`#menu [data-does="crash"]`)
	b.expect(`document.querySelector(".replica .down")`)
}

func fileSize(t *testing.T, file string) int64 {
	t.Helper()
	info, err := os.Stat(file)
	if err != nil {
		t.Fatal(err)
	}
	return info.Size()
}

// playsLessonByClicks plays a lesson from the home page to its end, and answers its questions wrongly.
func playsLessonByClicks(b *browser) {
	b.click(`#course a[href*="=paxos-second-proposer&"]`)
	b.waitFor(`document.body.dataset.page === "stage"`)
	b.setSpeed(3)
	b.expect(`document.querySelector("#caption .about")`)
	questions, sawPromise := 0, false
	for clicks := 0; !ask[bool](b, "return view.IsFinished"); clicks++ {
		if b.clickAndWait("#next"); clicks > 30 {
			b.t.Fatalf("Next does not lead to the end: %s", b.text("#caption"))
		}
		sawPromise = sawPromise || regexp.MustCompile(`Promise\s+2\.3,?\s+accepted\s+x=A`).MatchString(b.text("#messages"))
		if !ask[bool](b, "return view.Narration.AwaitsPrediction") {
			continue
		}
		questions++
		b.expect(`!document.querySelector("#caption :is(.why, .correct)")`)
		b.keep("question")
		b.clickAndWait(".choice") // The first choice of both questions is wrong.
		b.expect(`document.querySelector(".choice.wrong") && document.querySelector(".choice.correct")`)
		wrongWhy := b.text("#caption .why")
		b.keep("wrong-answer")
		if b.clickAndWait(".choice.correct"); b.text("#caption .why") == wrongWhy {
			b.t.Errorf("the wrong and the right answer are both explained by %q", wrongWhy)
		}
	}
	if questions != 2 || !sawPromise {
		b.t.Errorf("the lesson asked %d questions; a Promise showed what it carries: %t", questions, sawPromise)
	}
	b.click("#home")
	b.shows(`#course a[href*="=paxos-second-proposer&"]`, "✓")

	// A violation is explained, and can be prevented.
	b.goTo("scenario=cap-partition&run=stale-answer&seed=1&level=messages")
	b.press("v")
	b.waitFor("view.Violations.length")
	b.shows("#caption .violated", linearizableViolated)
	b.expect(`document.querySelector(".partition")`)
	b.clickAndWait(`[data-does="prevent"]`)
	b.shows("#caption", `<stepper.notice.no-longer-violated>`)
}

// tabTo presses Tab until the element that a selector finds has the focus, which must be visible.
func (b *browser) tabTo(selector string) {
	b.t.Helper()
	for presses := 0; !ask[bool](b, `return document.activeElement.matches('`+selector+`')`); presses++ {
		if b.press(keyTab); presses > 60 {
			b.t.Fatalf("Tab does not reach %s", selector)
		}
	}
	b.expect(`getComputedStyle(document.activeElement).outlineStyle === "solid"`)
}

// worksByKeyboard plays to a question, answers it, drops a message and crashes a node, without a mouse.
func worksByKeyboard(b *browser) {
	b.goTo("scenario=paxos-second-proposer&seed=1")
	b.press(keyTab)
	b.tabTo("#play")
	b.press(keyEnter)
	b.waitFor(`view.Narration.AwaitsPrediction`)
	b.waitForRest()
	b.tabTo(".choice:nth-child(2)")
	b.press(keyEnter)
	b.waitFor(`document.activeElement.matches(".choice.wrong")`)
	b.tabTo(".message:enabled")
	b.press(keyEnter)
	b.waitFor(`byId("menu").open`)
	b.press(keyDown, keyEnter)
	b.waitFor(`document.querySelector(".message.lost")`)
	b.tabTo(`.node[data-key="n2"]`)
	b.press(keyEnter)
	b.waitFor(`byId("menu").open`)
	b.tabTo(`#menu [data-does="crash"]`)
	b.press(keyEnter)
	b.waitFor(`document.activeElement.matches(".node.down")`)
	b.press("z", "z", "L")
	b.waitFor(`view.Link.branch === "" && byId("summary").checkVisibility() && byId("summary").rows.length > 1`)
	b.keep("details")
	b.expect(`[...document.querySelectorAll("button, input, select, a")].every((e) => !e.checkVisibility() || e.ariaLabel || e.innerText)`)
	b.press(keyEscape)
	b.waitFor(`byId("details").hidden`)
}

// worksAsPlayground keeps one design of two, picks a size and the level of messages, commits a write, and crashes the leader.
func worksAsPlayground(b *browser) {
	const committed = `[...document.querySelectorAll(".cell.committed .text")].filter((e) => e.textContent === "x=A").length`
	b.goTo("")
	b.setSpeed(3)
	b.click(`#playgrounds a[href*="=zab&"]`)
	b.waitFor(`view?.Link.versus === "zab"`)
	b.waitForRest()
	b.clickAndWait(`[data-setting=protocol][data-cluster="1"] option:last-child`)
	b.click("#settings")
	b.clickAndWait(`[data-setting=size] option:nth-child(2)`)
	b.press(keyEscape)
	b.clickAndWait("#level")
	b.waitFor(`view.Link.protocol === "zab" && view.Link.nodes === "3" && view.IsIdle`)
	b.choose("#write", "n1")
	b.waitFor(committed + ` === 3 && view.IsIdle`)
	b.waitForRest()
	b.clickAndWait(".node.leads")
	b.click(`#menu [data-does="crash"]`)
	b.waitFor(`document.querySelector(".node.down") && document.querySelector(".node.leads:not(.down)") && view.IsIdle`) // Until then, reads are refused.
	b.choose("#read", b.text(".node.leads:not(.down) .name"))
	b.waitFor(`view.Picture.Clients.some((c) => c.State.endsWith("A") && !c.Waiting)`)
	b.keep("playground")
}

// choose clicks what a selector finds, and then the entry with the given label in the menu that opens.
func (b *browser) choose(selector, label string) {
	b.t.Helper()
	b.click(selector)
	b.waitFor(`byId("menu").open`)
	index := ask[int](b, fmt.Sprintf(`return [...byId("menu").children].findIndex((e) => e.textContent === %q)`, label))
	b.click(fmt.Sprintf("#menu > :nth-child(%d)", index+1))
}

// replaysPartition takes the student's path on a laptop and on a phone. The stale read takes seven clicks from the home
// page. The saved file and the link must then show the same answers.
func replaysPartition(b *browser, page string) {
	const lostBesideKept = `<playground.answer.lost>\s.*write x=A at n1\s+<playground.answer.answered>`
	defer b.screen(1366, 768, false, "screen")
	for name, size := range map[string][2]int{"laptop": {1366, 768}, "phone": {390, 844}} {
		b.screen(size[0], size[1], false, "screen")
		b.goTo("")
		b.click("#try")
		b.shows("#caption", `<playground.hint.cut>`)
		b.choose("#partition", "n1 n2 n3 | n4 n5")
		b.shows("#caption", `<playground.hint.write Node=n1>`)
		b.choose(`[data-node="1"]`, "write x=A")
		b.shows("#caption", `<playground.hint.read Node=n5>`)
		b.choose(`[data-node="5"]`, "read x")
		b.shows("#clusters", `<playground.answer.stale Value=old>[\s\S]*<playground.verdict.stale>[\s\S]*<playground.answer.refused>`)
		b.keep("stale-read-" + name)
		b.choose("#write", "n5")
		b.shows("#caption", `<playground.hint.heal>`)
		b.clickAndWait("#heal")
		b.shows("#actions", lostBesideKept)
		b.keep("lost-write-" + name)
		b.clickAndWait("#previous")
		b.expect(`!document.querySelector("[data-outcome=lost]") && document.querySelector("svg.cut")`)
		b.clickAndWait("#next")

		file := filepath.Join(b.t.TempDir(), "experiment.yaml")
		if err := os.WriteFile(file, []byte(await[string](b, `return request({ do: "experiment" })`)), 0o666); err != nil {
			b.t.Fatal(err)
		}
		link := ask[string](b, `saveAddress(); return location.hash`)
		ask[any](b, `history.back(); return null`)
		b.shows("#dialog", `<page.unsaved>`)
		b.click("#discard")
		b.waitFor(`document.body.dataset.page === "home"`)
		b.click("#try")
		b.shows("#caption", `<playground.hint.cut>`)
		b.upload("#file", file)
		b.shows("#actions", lostBesideKept)
		b.openSite(page + link)
		b.shows("#actions", lostBesideKept)
	}
}

// aimsFailures goes from the home page to a 2PC that blocks in three clicks, and to a 3PC that splits in one more.
func aimsFailures(b *browser, page string) {
	defer b.screen(1366, 768, false, "screen")
	for name, size := range map[string][2]int{"laptop": {1366, 768}, "phone": {390, 844}} {
		b.screen(size[0], size[1], false, "screen")
		b.goTo("")
		b.click("#try")
		b.shows("#caption", `<playground.hint.cut>`)
		b.clickAndWait("#other-question")
		b.keep("transfers-" + name)
		b.clickAndWait("#aim2")
		b.shows("#clusters", `<playground.locked>[\s\S]*<playground.verdict.transfer.blocked>[\s\S]*<playground.verdict.transfer.done>`)
		b.keep("blocked-" + name)
		b.clickAndWait("#aim5")
		b.shows("#clusters", `<playground.answer.split>[\s\S]*<playground.money.lost>\s*<playground.verdict.transfer.split>`)
		b.keep("split-" + name)
		sound(b.t, b, "transfers")
		b.openSite(page + ask[string](b, `saveAddress(); savedWork = view.Work; return location.hash`))
		b.shows("#clusters", `<playground.verdict.transfer.split>`)
	}
}

// asksBeforeLeavingLesson crashes a node in a lesson, and then tries to leave for the home page and for the next lesson.
func asksBeforeLeavingLesson(b *browser) {
	b.goTo("scenario=cap-partition&run=stale-answer&seed=1&step=8")
	await[any](b, `await send({ do: "crash", node: 1 })`)
	b.keep("way-back")
	b.clickAndWait(`[data-does="return"]`)
	b.expect(`!view.Link.branch && view.Narration.IsAtStop && currentStep() <= 8`)
	b.click("#home")
	b.shows("#dialog", `<page.unsaved>`)
	b.press(keyEscape)
	for clicks := 0; !ask[bool](b, `return byId("dialog").open`); clicks++ {
		if b.clickAndWait("#next"); clicks > 40 {
			b.t.Fatalf("Next does not ask: %s", b.text("#caption"))
		}
	}
	b.expect(`view.Link.scenario === "cap-partition" && view.IsFinished`)
	b.click("#discard")
	b.waitFor(`view.Link.scenario !== "cap-partition" && !hasUnsavedWork()`)
}

// keepsUnsavedWork asks before an experiment is lost, also after a change of its language or of a design.
func keepsUnsavedWork(b *browser) {
	b.goTo("nodes=3&protocol=raft&seed=1")
	await[any](b, `await send({ do: "crash", node: 1 })`)
	for _, lang := range []string{"zh", "en"} {
		b.click("#language")
		b.waitFor(fmt.Sprintf(`document.documentElement.lang === %q && view?.Link.branch && hasUnsavedWork()`, lang))
	}
	b.clickAndWait("#save")
	b.expect(`!hasUnsavedWork() && !document.querySelector("[data-does=undo]")`)
	await[any](b, `await send(view.Settings.find((s) => s.Name === "protocol").Choices.find((c) => !c.IsCurrent).Command)`)
	b.expect(`hasUnsavedWork()`)
}

// partitionsByDragging cuts off one node, and then drags a second one to its side.
func partitionsByDragging(b *browser) {
	b.goTo("nodes=5&protocol=raft&versus=sloppy-quorum&seed=1")
	b.drag(`[data-node="2"]`, ".side.empty")
	b.shows("#actions", `n1 n3 n4 n5 \| n2`)
	b.drag(`[data-node="4"]`, `.side[data-peer="2"]`)
	b.shows("#actions", `n1 n3 n5 \| n2 n4`)
	b.expect(`view.Values.Actions.length === 1 && !byId("menu").open`)
}

// holdsFrameRate plays five nodes with their heartbeats. A busy machine may delay any one measurement,
// so the best of many half seconds counts.
func holdsFrameRate(b *browser) {
	b.goTo("protocol=raft&nodes=5&seed=1&level=messages")
	b.setSpeed(0)
	b.click("#routine")
	rate := await[float64](b, `
		const nextFrame = () => new Promise(requestAnimationFrame);
		const positions = () => [...document.querySelectorAll(".message")].map((e) => getComputedStyle(e).translate).join();
		let best = 0;
		for (let window = 0; window < 100 && best < 55; window++) {
			const start = await nextFrame();
			let now = start, frames = 0, moves = 0, before = positions();
			for (; now - start < 500; frames++) {
				now = await nextFrame();
				if (before !== (before = positions())) moves++;
			}
			if (moves > 0.8 * frames) best = Math.max(best, 1000 * frames / (now - start)); // Only time in motion counts.
		}
		return best;`)
	if b.t.Logf("%.0f frames a second", rate); rate < 50 {
		b.t.Errorf("the picture moves at only %.0f frames a second", rate)
	}
	b.click("#routine")
}

// layoutProblems is a script that lists what is wrong with the page's layout: scrolling, anything that
// lies outside the screen or the picture, text that is clipped, and nodes that cover each other.
const layoutProblems = `
	await new Promise((resolve) => requestAnimationFrame(() => requestAnimationFrame(resolve)));
	const all = (selector) => [...document.querySelectorAll(selector)].filter((e) => e.checkVisibility());
	const box = (e) => e.getBoundingClientRect(), problems = [];
	const check = (selector, isFine, problem) => problems.push(...all(selector).filter((e) => !isFine(e)).map((e) => (e.id || e.className) + problem));
	const isInside = (e, outer) => ["left", "top"].every((s) => box(e)[s] >= box(outer)[s] - 1) && ["right", "bottom"].every((s) => box(e)[s] <= box(outer)[s] + 1);
	const covers = (a, b) => a !== b && box(a).left < box(b).right - 2 && box(b).left < box(a).right - 2 && box(a).top < box(b).bottom - 2 && box(b).top < box(a).bottom - 2;
	check("html, #caption, #title, #controls, #toolbar, .node, .client, .replica, .value", (e) => e.scrollWidth <= e.clientWidth + 1 && e.scrollHeight <= e.clientHeight + 3, " overflows");
	check("#top *, #controls button, #caption *", (e) => isInside(e, document.body), " is off the screen");
	check(".node, .client, .message, .log > *, .legend", (e) => isInside(e, byId("picture")), " is outside the picture");
	check(".replica", (e) => isInside(e, e.closest(".side")), " is outside its side");
	check(".node, .client", (e) => !all(".node, .client").some((other) => covers(e, other)), " is covered");
	return problems;`

// fitsAllScreens checks the layout of lessons and of playgrounds of all sizes on four screens.
func fitsAllScreens(b *browser) {
	check := func(name string) {
		for _, screen := range []struct {
			name          string
			width, height int
		}{{"projector", 1920, 1080}, {"phone", 390, 844}, {"small-phone", 360, 640}, {"laptop", 1366, 768}} {
			b.screen(screen.width, screen.height, screen.name == "phone", "screen")
			if problems := await[[]string](b, layoutProblems); len(problems) > 0 {
				b.t.Errorf("%s on a %s: %s", name, screen.name, strings.Join(problems, "; "))
			}
			b.keep(name + "-" + screen.name)
		}
	}
	for _, lesson := range []string{"paxos-second-proposer", "raft-old-term", "cap-partition", "two-thousand-machines"} {
		b.goTo("scenario=" + lesson + "&seed=1")
		check(lesson + "-introduction")
		await[any](b, `while (!view.Narration.AwaitsPrediction && !view.IsFinished) await send({ do: "next" });`)
		check(lesson + "-question")
		b.press("1")
		b.waitForRest()
		check(lesson + "-answer")
	}
	for _, nodes := range []string{"2", "4", "7"} {
		b.goTo("protocol=raft&seed=1&level=messages&step=200&nodes=" + nodes)
		await[any](b, `for (const command of ["write", "advance"]) await send({ do: command });`)
		check("playground-" + nodes)
		b.goTo("protocol=async-primary-backup&versus=zab&seed=1&nodes=" + nodes)
		await[any](b, `for (const command of ["move-node", "write", "read"]) await send({ do: command, node: command === "write" ? 1 : 2 });`)
		check("pair-" + nodes)
	}
}

// drawsMessagesInOrder checks that the messages with which Zab's leader synchronizes a follower are named
// and numbered, and that none is drawn ahead of one that arrives earlier.
func drawsMessagesInOrder(b *browser) {
	b.goTo("scenario=zab-trunc&seed=1")
	await[any](b, `while (!view.Picture.Messages.some((m) => m.Name === "TRUNC") && !view.IsFinished) await send({ do: "next" });`)
	for _, size := range [][2]int{{390, 844}, {1366, 768}} {
		b.screen(size[0], size[1], false, "screen")
		got := await[string](b, `
			await new Promise((resolve) => requestAnimationFrame(() => requestAnimationFrame(resolve)));
			const chips = [...document.querySelectorAll(".message:has(b)")], receiver = layout.boxes.get(chips[0].message.To);
			const centre = (e) => { const box = e.getBoundingClientRect(); return { x: Math.round(box.x + box.width / 2), y: Math.round(box.y + box.height / 2) }; };
			chips.sort((a, b) => Math.abs(centre(a).x - receiver.x) - Math.abs(centre(b).x - receiver.x) || centre(a).y - centre(b).y);
			return chips.map((e) => e.querySelector("b").textContent + " " + e.message.Name).join(", ");`)
		if got != "1 TRUNC, 2 PROPOSAL, 3 NEWLEADER" {
			b.t.Errorf("on a screen of %v, the messages are %q", size, got)
		}
	}
}

// honoursReducedMotion checks that Next starts no animation if the reader has asked for none.
func honoursReducedMotion(b *browser) {
	animations := func() int {
		b.goTo("scenario=raft-election&seed=1")
		ask[any](b, `window.animations = 0;
			window.nativeAnimate ??= Element.prototype.animate;
			Element.prototype.animate = function (...args) { animations++; return nativeAnimate.apply(this, args); };
			return null`)
		for range 3 {
			b.clickAndWait("#next")
		}
		return ask[int](b, "return animations")
	}
	b.setSpeed(3)
	usual := animations()
	b.devtools("Emulation.setEmulatedMedia", map[string]any{"features": []any{map[string]any{"name": "prefers-reduced-motion", "value": "reduce"}}})
	if reduced := animations(); usual == 0 || reduced != 0 {
		b.t.Errorf("Next starts %d animations, and %d with reduced motion", usual, reduced)
	}
	b.screen(1366, 768, false, "screen")
}

// followsLinks checks that a copied link shows the same moment in a fresh page, also in Chinese, and
// that a bad link is explained.
func followsLinks(b *browser, page string) {
	b.goTo("scenario=raft-log-repair&seed=1")
	for range 3 {
		b.clickAndWait("#next")
	}
	b.clickAndWait(".node:not(.down)")
	b.clickAndWait(`#menu [data-does="crash"]`)
	const moment = `return JSON.stringify([view.Link, view.Picture])`
	b.click("#copy")
	link, want := ask[string](b, `return location.href`), ask[string](b, moment)
	b.openSite(link)
	if b.waitFor("view"); ask[string](b, moment) != want || !strings.Contains(link, "branch=") {
		b.t.Errorf("%s shows\n%s\nand was copied from\n%s", link, ask[string](b, moment), want)
	}
	for fragment, message := range map[string]string{
		"scenario=no-such":                 `<page.link.no-scenario Scenario=no-such>`,
		"scenario=raft-election&step=x":    `<page.link.malformed Name=step>`,
		"scenario=raft-election&branch=W3": `<page.link.unreadable>`,
	} {
		b.goTo(fragment)
		b.shows("#notice", message)
	}
	b.openSite(page + "#scenario=cap-partition&run=stale-answer&seed=1&lang=zh")
	b.waitFor("view")
	b.press("v")
	b.waitFor("view.Violations.length")
	b.showsIn("zh", "#values", `<playground.verdict.stale>`)
	b.press("m")
	b.showsIn("zh", "#caption", `<verdict.property.linearizable>`)
	b.showsIn("zh", "#picture", `<display.word.primary>`)
	b.showsIn("zh", "#controls", `<page.next>`)
	b.keep("chinese")
}

// agreesWithNativeCode checks that what the browser computes for the end of a lesson of each chapter,
// including the hash of the state, is what this machine computes.
func agreesWithNativeCode(b *browser) {
	lab, err := builtin.NewLab()
	if err != nil {
		b.t.Fatal(err)
	}
	native := site.NewSession(lab)
	native.Handle([]byte(`{"do":"language"}`))
	hash := func(request string) (got, want string) {
		var view site.View
		if json.Unmarshal(native.Handle([]byte(request)), &view) == nil && view.Details != nil {
			want = view.Details.Hash
		}
		return await[string](b, `return (await request(`+request+`)).Details?.Hash ?? ""`), want
	}
	for _, name := range ask[[]string](b, `return homeContent().Chapters.map((c) => c.lessons[0].name)`) {
		hash(`{"do":"open","link":{"scenario":"` + name + `","seed":"1","step":"1000000"}}`)
		if got, want := hash(`{"do":"details","number":1}`); got != want || want == "" {
			b.t.Errorf("%s: the browser's hash is %q, and this machine's %q", name, got, want)
		}
	}
	hash(`{"do":"details"}`)
}
