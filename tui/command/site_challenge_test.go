package command

import (
	"os"
	"path/filepath"

	"quorumlab/tui/command/internal/cli"
)

// solvesChallengeByClicks solves a challenge with the buttons, the messages and the nodes, after one
// mistake, and lets `grade` check the file that the page offers.
func solvesChallengeByClicks(b *browser) {
	const entry = `#challenges a[href*="=paxos-forgotten-promise"]`
	play := func(moves ...string) {
		for _, id := range moves {
			b.clickAndWait(`[data-move="` + id + `"]`)
		}
	}
	b.goTo("")
	b.click(entry)
	b.waitFor(`view?.Challenge`)
	b.waitForRest()
	ask[any](b, `byId("speed").value = 3; return null`)
	play("request.alice", "request.bob", "drop.n1.n2.Prepare")
	b.clickAndWait("#hint")
	b.shows("#advice", `<challenge.hint.undo Count=1>`)
	b.clickAndWait("#undo")

	b.clickAndWait(`.message[title^="n1"]`)
	b.clickAndWait("#menu button")
	b.clickAndWait("#hint")
	b.shows("#advice", `<challenge.hint.move Count=5>`)
	b.screen(360, 640, true, "screen")
	if problems := await[[]string](b, layoutProblems); len(problems) > 0 {
		b.t.Errorf("on a phone: %v", problems)
	}
	b.keep("challenge-phone")
	b.screen(1366, 768, false, "screen")
	b.clickAndWait(".hinted")
	play("deliver.n3.n2.Accept")
	for range 2 { // The node's only move is to crash, and then to restart.
		b.clickAndWait(`.node[title^="n2"]`)
		b.clickAndWait("#menu button")
	}
	b.expect(`!document.querySelector("#task .explanation")`)
	play("deliver.n1.n2.Accept")
	b.shows("#score", `<challenge.score.solved-at-par Count=8>`)
	b.keep("challenge-solved")

	ask[any](b, `URL.createObjectURL = (file) => { window.offered = file; return "#"; }; HTMLAnchorElement.prototype.click = () => {}; return null`)
	b.click("#download")
	file := filepath.Join(b.t.TempDir(), "solution.txt")
	if err := os.WriteFile(file, []byte(await[string](b, `delete HTMLAnchorElement.prototype.click; return offered.text();`)), 0o666); err != nil {
		b.t.Fatal(err)
	}
	mustExit(b.t, cli.ExitOK, "grade", file, ask[string](b, "return location.href"))
	b.click("#home")
	b.shows(entry, "✓")
}
