package command

import (
	"os"
	"path/filepath"

	"quorumlab/tui/command/internal/cli"
)

// clickAll clicks what each selector finds, as soon as it is there.
func (b *browser) clickAll(selectors ...string) {
	b.t.Helper()
	for _, selector := range selectors {
		b.waitFor("document.querySelector('" + selector + "')")
		b.click(selector)
	}
}

// drawsHistoryByClicks draws a write and a later read that misses it, and then types a history with a mistake.
func drawsHistoryByClicks(b *browser) {
	b.goTo("#")
	b.clickAll("#new-history", `[data-cell="C1.1"]`, `[data-cell="C1.3"]`, "[data-pen=R]", `[data-pen="0"]`, `[data-cell="C2.6"]`, `[data-cell="C2.5"]`, "#ask")
	b.waitFor(`document.querySelector("#answer svg")`)
	b.expect(`[...document.querySelectorAll("#answer section")].map((s) => s.dataset.status).join() === "violated,holds,holds"`)
	b.expect(`document.querySelectorAll("#answer .refutes").length === 2 && linkInAddress().history.includes("Rx0")`)
	b.keep("history")
	b.goTo("#history=C1:+|-----Wx1-----|%0AC2:++|-Rx0-|+R(<b>)NIL")
	b.waitFor(`document.querySelector("#answer svg")`)
	b.expect(`document.querySelectorAll("#answer circle").length === 3 && !document.querySelector("#answer b")`)
	b.keep("history-order")
	b.goTo("#history=P1:+W(x)")
	b.shows("#answer", "line 1, column 5")
}

// keepsPlaces walks through lessons whose nodes gain facts and whose captions vary in length. No card may move.
func keepsPlaces(b *browser) {
	for _, lesson := range []string{"raft-election", "raft-joint-consensus", "paxos-second-proposer", "2pc-blocking", "zab-election", "lock-fencing", "outbox"} {
		b.goTo("#seed=1&scenario=" + lesson)
		places := await[[]string](b, `const places = new Set(), look = () => places.add([...byId("cards").children].map((e) => [e.style.left, e.style.top]).join(" "));
		for (look(); currentStep() < view.StepCount; look()) {
			await showView(await request({ do: "next" }));
			await new Promise((resolve) => requestAnimationFrame(() => setTimeout(resolve)));
		}
		return [...places];`)
		if b.keep("end-of-" + lesson); len(places) != 1 {
			b.t.Errorf("in %s the cards are at %q", lesson, places)
		}
	}
}

// switchesOptions turns pre-vote off in the playground, and finds that choice in the link and in the run.
func switchesOptions(b *browser) {
	b.goTo("#protocol=raft&nodes=3&seed=1")
	b.click("#settings")
	b.click("[data-setting=prevote] option:last-child")
	b.waitFor(`view?.Link.settings === "prevote=off"`)
	b.goTo("#protocol=raft&nodes=3&seed=1&settings=prevote%3Doff&level=messages&step=3")
	b.click("#settings")
	b.expect(`document.querySelector("[data-setting=prevote]").selectedIndex === 1`)
	b.keep("playground-switches")
	b.press(keyEscape)
	first := await[string](b, `while (!view.Picture.Messages.length) await showView(await request({ do: "advance" }));
	return view.Picture.Messages[0].Name;`)
	if first != "RequestVote" {
		b.t.Errorf("without pre-vote, the first message is %s", first)
	}
}

// servesOwnCourse builds the example of a course, makes it personal, and solves its challenge as a student.
func servesOwnCourse(b *browser) {
	folder := filepath.Join(b.t.TempDir(), "week")
	mustExit(b.t, cli.ExitOK, "new", "course", folder)
	outline := "title: Week one\nchapters: [{title: A, lessons: [lonely-leader.yaml]}]\nquestions: [short-log.txt]\nchallenges: [stale-follower.yaml]\npersonal: true\n"
	if err := os.WriteFile(filepath.Join(folder, "course.yaml"), []byte(outline), 0o666); err != nil {
		b.t.Fatal(err)
	}
	mustExit(b.t, cli.ExitOK, "site", filepath.Join(folder, "public"), "--course", folder)
	b.openSite("file://" + folder + "/public/index.html")
	b.shows("#hero h1", "Week one")
	b.expect(`!JSON.stringify(pageData).includes("answer: yes")`)
	b.click("#start")
	b.shows("#title", "without a majority")
	b.goTo("#challenge=stale-follower")
	b.shows("#notice", `<page.challenge.no-student>`)
	b.goTo("#")
	b.click("#student")
	b.press("k", "i", "m")
	b.keep("own-course")
	b.click("#challenges li a")
	for range 3 {
		b.clickAll("#task:not([aria-busy=true]) #hint", "#task:not([aria-busy=true]) .hinted")
	}
	b.waitFor(`view.Challenge.IsSolved`)
	mustExit(b.t, cli.ExitOK, "grade", "--course", folder, ask[string](b, `return remembered(solutionName("stale-follower", "kim"))`))
	b.goTo("#")
	b.expect(`!byId("download-homework").hidden`)
}
