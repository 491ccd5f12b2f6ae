package reference

import (
	"fmt"

	"quorumlab/checker/explore"
	"quorumlab/protocols/i18n"
)

// packedModel is the common base of the models whose whole state fits into bit fields of a few
// uint32 values, so that they need no side tables. It provides an initial state in which all bits
// are 0.
type packedModel struct {
	width int
	kinds []string
}

// Width returns the length of the uint32 vector that encodes one state of the model.
func (s *packedModel) Width() int { return s.width }

// Kinds returns the names of the model's kinds of step, which TLA+ calls actions.
func (s *packedModel) Kinds() []string { return s.kinds }

// Bytes returns the memory that the model uses in addition to the states that the model checker
// stores. It is 0, because a packedModel keeps everything in those states.
func (s *packedModel) Bytes() uint64 { return 0 }

// Initial adds the only initial state, in which all bits are 0, to the buffer b.
func (s *packedModel) Initial(b *explore.Batch) {
	clear(b.Reserve())
	b.Add(0)
}

// decisionProperties returns the properties of the transaction commit models: no resource manager
// commits while another aborts (TCConsistent), all can commit, and all can abort.
func decisionProperties() []explore.Property {
	return []explore.Property{
		{Name: "consistent", Statement: i18n.New("explore.commit.consistent")},
		{Name: "commit", Statement: i18n.New("explore.commit.all-commit"), Expectation: explore.Sometimes},
		{Name: "abort", Statement: i18n.New("explore.commit.all-abort"), Expectation: explore.Sometimes},
	}
}

// decisionMatches evaluates the properties of the transaction commit models, given how many
// resource managers are working, prepared, committed and aborted. Bit 0 of the result says that one
// committed and another aborted, bit 1 that all committed, and bit 2 that all aborted.
func decisionMatches(counts [4]int) uint64 {
	var matches uint64
	if counts[committed] > 0 && counts[aborted] > 0 {
		matches |= 1
	}
	if counts[working]+counts[prepared]+counts[aborted] == 0 {
		matches |= 2
	}
	if counts[working]+counts[prepared]+counts[committed] == 0 {
		matches |= 4
	}
	return matches
}

// numberedNames returns n names that consist of the prefix and the numbers from 1 to n.
func numberedNames(prefix string, n int) []string {
	var names []string
	for i := range n {
		names = append(names, fmt.Sprintf("%s%d", prefix, i+1))
	}
	return names
}
