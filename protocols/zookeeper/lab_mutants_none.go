//go:build nomutants

package zookeeper

import "quorumlab/protocols"

// mutantSet is empty in a server for production.
type mutantSet struct{}

// Mutants returns nil.
func (mutantSet) Mutants() []protocols.Mutant { return nil }
