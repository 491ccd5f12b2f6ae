package explore_test

import (
	"context"
	"fmt"
	"log"

	"quorumlab/checker/explore"
	"quorumlab/protocols/i18n"
)

// lostUpdate is a model of two processes that each increment a shared counter without a lock. A
// state holds the counter, each process's program counter, and the value that each has read.
type lostUpdate struct{}

// These are the positions in a state of lostUpdate. Process p uses pcWord+p and localWord+p.
const counterWord, pcWord, localWord = 0, 1, 3

func (lostUpdate) Width() int                   { return 5 }
func (lostUpdate) Kinds() []string              { return []string{"read", "write"} }
func (lostUpdate) Actor(step explore.Label) int { return int(step >> 8) }
func (lostUpdate) Bytes() uint64                { return 0 }
func (m lostUpdate) Expander() explore.Expander { return m }

func (m lostUpdate) DescribeStep(step explore.Label) i18n.Message {
	return i18n.Plain(fmt.Sprintf("process %d: %s", m.Actor(step), m.Kinds()[step.Kind()]))
}

func (lostUpdate) Properties() []explore.Property {
	return []explore.Property{{Name: "no-lost-update", Expectation: explore.Always}}
}

func (lostUpdate) Matches(state []uint32) uint64 {
	if state[pcWord] == 2 && state[pcWord+1] == 2 && state[counterWord] != 2 {
		return 1 // The state violates property 0.
	}
	return 0
}

func (lostUpdate) Initial(batch *explore.Batch) {
	clear(batch.Reserve())
	batch.Add(0)
}

func (lostUpdate) Expand(state []uint32, batch *explore.Batch) {
	for p, pc := range state[pcWord:localWord] {
		if pc == 2 {
			continue
		}
		next := batch.Reserve()
		copy(next, state)
		if pc == 0 {
			next[localWord+p] = state[counterWord]
		} else {
			next[counterWord] = state[localWord+p] + 1
		}
		next[pcWord+p]++
		batch.Add(explore.Label(p)<<8 | explore.Label(pc))
	}
}

// This example finds a shortest interleaving in which one of two increments is lost.
func Example() {
	model := lostUpdate{}
	result, err := explore.Run(context.Background(), model, explore.Options{Workers: 1})
	if err != nil {
		log.Fatal(err)
	}
	finding := result.Findings[0]
	fmt.Println(finding.Property.Name, finding.Verdict)
	for _, step := range finding.Path.Steps {
		fmt.Println(model.DescribeStep(step))
	}
	// Output:
	// no-lost-update violated
	// process 0: read
	// process 1: read
	// process 0: write
	// process 1: write
}
