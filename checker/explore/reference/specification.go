package reference

import (
	"quorumlab/checker/explore"
	"quorumlab/protocols/i18n"
)

// specification is the common part of models whose words mean the same in every run: they
// intern nothing. All start from zeros and name the actor of each step.
type specification struct {
	width int
	kinds []string
}

// Width implements explore.Model.
func (s *specification) Width() int { return s.width }

// Kinds implements explore.Model.
func (s *specification) Kinds() []string { return s.kinds }

// Bytes implements explore.Model.
func (s *specification) Bytes() uint64 { return 0 }

// Initial implements explore.Expander.
func (s *specification) Initial(b *explore.Batch) {
	clear(b.Reserve())
	b.Add(0)
}

// Project implements explore.Reducible: the full state shows what can touch an actor.
func (s *specification) Project([]uint32, int) {}

// decisionProperties are those of models in which transactions commit.
func decisionProperties() []explore.Property {
	return []explore.Property{
		{Name: "consistent", Statement: i18n.New("explore.commit.consistent")},
		{Name: "commit", Statement: i18n.New("explore.commit.all-commit"), Expectation: explore.Sometimes},
		{Name: "abort", Statement: i18n.New("explore.commit.all-abort"), Expectation: explore.Sometimes},
	}
}

// decisionHits returns the ones a state hits, given the number of resource managers in each
// state.
func decisionHits(of [4]int) uint64 {
	var hits uint64
	if of[committed] > 0 && of[aborted] > 0 {
		hits |= 1
	}
	if of[working]+of[prepared]+of[aborted] == 0 {
		hits |= 2
	}
	if of[working]+of[prepared]+of[committed] == 0 {
		hits |= 4
	}
	return hits
}
