//go:build nomutants

package bootstrap

import "quorumlab/protocols"

// mutantList is empty in a server for production.
type mutantList struct{}

// Mutants returns nil.
func (mutantList) Mutants() []protocols.Mutant { return nil }
