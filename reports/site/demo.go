package site

import (
	"fmt"
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios"
	"quorumlab/scenarios/stepper"
)

// demoFrame is one picture of the run that the home page plays.
type demoFrame struct {
	// Caption is the sentence below the picture.
	Caption string
	// Picture is the drawing of the cluster.
	Picture Picture
}

// demoPart is a part of the home page's run, with one caption.
type demoPart struct {
	caption i18n.Message
	command stepper.Command // command begins the part.
	// isOver reports whether a picture shows what the caption says, which ends the part.
	isOver func(p *Picture) bool
}

// demoSeed is the seed of the home page's run. With it, each election has only one candidate.
const demoSeed = 3

// maxDemoRounds is the number of rounds of messages within which each part of the home page's run must
// have shown what its caption says.
const maxDemoRounds = 40

// demoParts returns the parts of the home page's run after the first election, which the node leader has
// won: a write is committed, a second one is stranded by a partition, and its entry is replaced.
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
		{i18n.New("page.demo.write"), stepper.Command{Name: Write}, func(p *Picture) bool { return holders(p, "x=A", isCommitted) == len(p.Nodes) }},
		{i18n.New("page.demo.partition"), stepper.Command{Name: stepper.Isolate, Node: leader}, func(p *Picture) bool { return len(p.Cut) > 0 }},
		{i18n.New("page.demo.partition"), stepper.Command{Name: Write}, func(p *Picture) bool { return holders(p, "x=B", isUncommitted) == 1 }},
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

// playDemo plays the home page's run in the playground, and returns its frames in the language with the
// given code. It returns an error if the run does not show what a caption says.
func playDemo(lab *scenarios.Lab, lang string) (frames []demoFrame, err error) {
	s := &Session{lab: lab, views: viewBuilder{lang: lang}}
	if err := s.openLink(&Link{Playground: Playground{Protocol: "raft", Nodes: 5}, Seed: demoSeed}); err != nil {
		return nil, err
	}
	play := func(part demoPart) error {
		command := part.command
		for range maxDemoRounds {
			if err := s.doInPlayground(command); err != nil {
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
	isIdle := func(*Picture) bool { return s.views.playback.isIdle(s.views.controller.Tree) }
	if err := play(demoPart{i18n.New("page.demo.election"), stepper.Command{Name: Advance}, isIdle}); err != nil {
		return nil, err
	}
	for _, part := range demoParts(s.defaultNode()) {
		if err := play(part); err != nil {
			return nil, err
		}
	}
	return frames, nil
}
