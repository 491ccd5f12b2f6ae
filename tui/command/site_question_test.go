package command

import "time"

// asksQuestionByClicks draws three logs, changes a rule, asks, and plays the answer to its end.
func asksQuestionByClicks(b *browser) {
	b.goTo("#")
	b.clickAll(
		"#own-question", "[data-entry=n1-3]", "[data-entry=n2-1]", "[data-entry=n3-1]", `[data-pen="2"]`, "[data-entry=n2-2]", "[data-entry=n3-2]",
		`#ask-rule [value="vote for the longest log"]`, "#ask",
	)
	b.expect(`linkInAddress().ask === "protocol: raft\nn1: 1 1 1\nn2: 1 2\nn3: 1 2\nrule: vote for the longest log"`)
	b.waitFor(`document.querySelector("#answer section")`)
	b.expect(`document.querySelector("#answer [data-verdict=yes]").innerText.includes("2@2")`)
	b.keep("question")
	b.click("#answer a")
	b.waitFor(`view?.Link.ask && document.body.dataset.mode === "rest"`)
	b.setSpeed(3)
	for range 10 {
		if !ask[bool](b, "return currentStep() === view.StepCount && view.Narration.Number === view.Narration.Count") {
			b.clickAndWait("#next")
		}
	}
	b.expect(`byId("caption").innerText.includes("2@2")`)
	b.keep("answer")
	b.click("#back")
	b.waitFor(`document.body.dataset.page === "blackboard" && document.querySelector("#answer section")`)
	b.click("[data-entry=n1-4]")
	b.expect(`byId("answer").innerText === ""`)
}

// answersExamples opens each question of the home page.
func answersExamples(b *browser) {
	for _, address := range ask[[]string](b, `return homeContent().Questions.map((q) => addressOf({ ask: q.Text }))`) {
		start := time.Now()
		b.goTo(address)
		b.waitFor(`document.querySelector("#answer section, #answer .violated")`)
		b.expect(`document.querySelector("#answer section") && !document.querySelector("[data-verdict=undecided]")`)
		b.t.Logf("%v for %.60s", time.Since(start), address)
	}
}
