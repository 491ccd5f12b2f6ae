package protocols

import "fmt"

// Ballot is a Paxos ballot number. The high 48 bits hold a counter and the low 16 bits the ID of
// the proposer, so two nodes never use the same ballot. The ballot 0 is lower than all others.
type Ballot uint64

// NewBallot returns the ballot that consists of counter and the ID of its proposer.
func NewBallot(counter uint64, proposer NodeID) Ballot { return Ballot(counter<<16 | uint64(proposer)) }

// Count returns the counter of the ballot.
func (b Ballot) Count() uint64 { return uint64(b >> 16) }

// Leader returns the proposer that owns the ballot.
func (b Ballot) Leader() NodeID { return NodeID(b & 0xffff) }

// After returns a ballot that is higher than b and belongs to proposer. Its counter is that of b
// plus 1.
func (b Ballot) After(proposer NodeID) Ballot { return NewBallot(b.Count()+1, proposer) }

// String returns the counter and the proposer, as in "3.1".
func (b Ballot) String() string { return fmt.Sprintf("%d.%d", b.Count(), b.Leader()) }
