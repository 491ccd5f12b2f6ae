package site

import (
	"encoding/json"
	"fmt"
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios"
	"quorumlab/scenarios/spec"
	"quorumlab/scenarios/stepper"
)

// demoFrame is one frame of the animated example run on the web site's home page.
type demoFrame struct {
	// Caption is the sentence below the picture.
	Caption string
	// Picture is the drawing of the cluster.
	Picture Picture
}

// demoPart is one captioned part of the demonstration of Raft that the site's home page plays.
type demoPart struct {
	caption i18n.Message
	// command is the user action that begins the part, such as a write or a crash.
	command stepper.Command
	// isOver reports whether a picture shows what the caption says, which ends the part.
	isOver func(p *Picture) bool
}

// demoSeed is the random seed of the Raft demonstration on the web site's home page. With this
// seed, each election has only one candidate.
const demoSeed = 3

// maxDemoRounds limits each part of the scripted demonstration on the home page. A part must reach
// its goal, such as the election of a new leader, within this many rounds of messages.
const maxDemoRounds = 40

// demoParts returns the script of the demonstration on the home page, starting after the first
// election. `leader` is the winner of that election. A first write is committed. Then the leader is
// cut off, and cannot commit a second write. The other nodes elect a new leader, and when the
// partition heals, the old leader's uncommitted entry is replaced.
func demoParts(leader protocols.NodeID) []demoPart {
	// holders returns the number of nodes whose log has a cell with the given text that satisfies test.
	holders := func(p *Picture, text string, test func(Cell) bool) (count int) {
		for _, node := range p.Nodes {
			if slices.ContainsFunc(node.Log, func(c Cell) bool { return c.Text == text && test(c) }) {
				count++
			}
		}
		return count
	}
	isCommitted, isUncommitted := func(c Cell) bool { return c.Committed }, func(c Cell) bool { return !c.Committed }
	return []demoPart{
		{i18n.New("page.demo.write"), stepper.Command{Name: stepper.Write}, func(p *Picture) bool { return holders(p, "x=A", isCommitted) == len(p.Nodes) }},
		{i18n.New("page.demo.partition"), stepper.Command{Name: stepper.Isolate, Node: leader}, func(p *Picture) bool { return len(p.Cut) > 0 }},
		{i18n.New("page.demo.partition"), stepper.Command{Name: stepper.Write}, func(p *Picture) bool { return holders(p, "x=B", isUncommitted) == 1 }},
		{i18n.New("page.demo.new-leader"), stepper.Command{Name: Advance}, func(p *Picture) bool {
			return slices.ContainsFunc(p.Nodes, func(n Node) bool {
				return n.Leads && n.Key != p.Nodes[leader-1].Key && n.Log[len(n.Log)-1].Committed
			})
		}},
		{i18n.New("page.demo.heal"), stepper.Command{Name: stepper.HealLinks}, func(p *Picture) bool {
			return holders(p, "x=B", isCommitted) == len(p.Nodes)
		}},
	}
}

// playDemo simulates the demonstration of Raft that the site's home page plays, and returns its
// pictures with captions in the language lang. It returns an error if what a caption describes does
// not happen.
func playDemo(lab *scenarios.Lab, lang string) (frames []demoFrame, err error) {
	s := &Session{lab: lab, views: viewBuilder{lang: lang}}
	if err := s.openLink(&Link{Protocol: "raft", Nodes: 5, Seed: demoSeed, Level: spec.Messages}); err != nil {
		return nil, err
	}
	play := func(part demoPart) error {
		command := part.command
		for range maxDemoRounds {
			if _, err := s.respond(&Request{Command: command}); err != nil {
				return err
			}
			frame := demoFrame{s.views.render(part.caption), s.views.picture(s.views.controller.Scene(), false)}
			if frames = append(frames, frame); part.isOver(&frame.Picture) {
				return nil
			}
			command = stepper.Command{Name: Advance}
		}
		return fmt.Errorf("the home page's run does not show this: %s", s.views.render(part.caption))
	}
	isElected := func(*Picture) bool { return isIdle(s.views.controller.Tree) }
	if err := play(demoPart{i18n.New("page.demo.election"), stepper.Command{Name: Advance}, isElected}); err != nil {
		return nil, err
	}
	for _, part := range demoParts(s.views.controller.Tree.Leader()) {
		if err := play(part); err != nil {
			return nil, err
		}
	}
	return frames, nil
}

// demoScript returns a script that passes the page the frames of playDemo, each as its difference from the one before.
func demoScript(lab *scenarios.Lab, lang string) ([]byte, error) {
	frames, err := playDemo(lab, lang)
	if err != nil {
		return nil, err
	}
	var list patchList
	for _, frame := range frames {
		list.add(marshalIn(lang, frame))
	}
	data, err := json.Marshal(list.patches)
	return fmt.Appendf(nil, "demo.frames = parseJSON(JSON.stringify(applyPatches(%s)));\n", data), err
}
