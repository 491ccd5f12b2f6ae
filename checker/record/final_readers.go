package record

import (
	"slices"

	"quorumlab/protocols"
)

// IsFinalRead reports whether the operation with the given ID is that of a final reader.
func (r *Recording) IsFinalRead(id int) bool {
	return r.FinalReadsAt > 0 && r.Clients[r.Schedule[id-1].Client-1].IsFinalReader
}

// NodesThatOweFinalReads returns the members in the healthy core.
func (r *Recorder) NodesThatOweFinalReads() []protocols.NodeID {
	return r.state().NodesThatOweFinalReads()
}

// NodesThatOweFinalReads returns the members in the healthy core. Nothing tells when a foreign server has repaired a disk, but the
// final reads leave it the time for recovery.
func (r *Recording) NodesThatOweFinalReads() []protocols.NodeID {
	repaired := *r
	if r.IsForeign {
		repaired.Health.DiskLosses = nil
	}
	return slices.DeleteFunc(slices.Clone(repaired.HealthyCore(r.Duration).Nodes), func(id protocols.NodeID) bool {
		return slices.ContainsFunc(r.Membership.Possible, func(voters []protocols.NodeID) bool { return !slices.Contains(voters, id) })
	})
}
