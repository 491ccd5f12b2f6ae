package mutant_test

import (
	"fmt"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/mutant"
)

// Voter is a correct node: it stores its vote.
type Voter struct{}

func (*Voter) Step(_ time.Duration, _ protocols.Event, out *protocols.Effects) {
	out.Persist(1, protocols.SetMeta{Meta: "voted for n2"})
}

type voterMutantList struct{}

func (voterMutantList) Mutants() []protocols.Mutant { return voterMutants }

var voterMutants = []protocols.Mutant{{
	Name: "voter-forgets-vote", Property: "linearizable", Scenario: "voter", Seeds: 100,
	Bug: "a node does not write its vote to disk",
	Rule: mutant.After(func(_ *Voter, _ protocols.Event, effects *protocols.Effects) {
		mutant.RewriteWrites(*effects, mutant.OmitWrites[protocols.SetMeta])
	}),
}}

func Example() {
	// A protocol assigns this list to its Lab.Mutants.
	mutants := mutant.Of[voterMutantList]()

	for _, node := range []protocols.Node{&Voter{}, mutants[0].Wrap(&Voter{})} {
		var effects protocols.Effects
		node.Step(0, protocols.TimerFired{}, &effects)
		fmt.Printf("%+v\n", effects)
	}
	// Output:
	// [{Mark:1 Writes:[{Meta:voted for n2}]}]
	// [{Mark:1 Writes:[]}]
}
