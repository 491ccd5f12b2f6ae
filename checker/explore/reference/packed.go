package reference

import (
	"fmt"

	"quorumlab/checker/explore"
	"quorumlab/protocols/i18n"
)

// packedModel is embedded by the models that pack their whole state into the words and intern
// nothing. It provides the initial state in which all words are 0.
type packedModel struct {
	width int
	kinds []string
}

// Width returns the number of words in a state.
func (s *packedModel) Width() int { return s.width }

// Kinds returns the names of the actions.
func (s *packedModel) Kinds() []string { return s.kinds }

// Bytes returns the memory used by interned values.
func (s *packedModel) Bytes() uint64 { return 0 }

// Initial adds the initial states to the batch.
func (s *packedModel) Initial(b *explore.Batch) {
	clear(b.Reserve())
	b.Add(0)
}

// Project implements explore.Reducible. It changes nothing, because these models decide
// ExpandOthers from the full state.
func (s *packedModel) Project([]uint32, int) {}

// decisionProperties returns the properties of the transaction commit models: TCConsistent, and
// that both outcomes are reachable.
func decisionProperties() []explore.Property {
	return []explore.Property{
		{Name: "consistent", Statement: i18n.New("explore.commit.consistent")},
		{Name: "commit", Statement: i18n.New("explore.commit.all-commit"), Expectation: explore.Sometimes},
		{Name: "abort", Statement: i18n.New("explore.commit.all-abort"), Expectation: explore.Sometimes},
	}
}

// decisionMatches returns the decisionProperties that a state matches, given the number of resource
// managers in each rmState.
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
