package protocols

import "fmt"

// Ballot is a Paxos ballot number. The high 48 bits hold a counter and the low 16 bits the ID of
// the proposer, so two nodes never use the same ballot. The ballot 0 is lower than all others.
type Ballot uint64

// NewBallot returns the ballot with the given counter and proposer.
func NewBallot(count uint64, leader NodeID) Ballot { return Ballot(count<<16 | uint64(leader)) }

// Count returns the counter of the ballot.
func (b Ballot) Count() uint64 { return uint64(b >> 16) }

// Leader returns the proposer that owns the ballot.
func (b Ballot) Leader() NodeID { return NodeID(b & 0xffff) }

// After returns the given proposer's ballot whose counter is one above that of b.
func (b Ballot) After(leader NodeID) Ballot { return NewBallot(b.Count()+1, leader) }

// String returns the counter and the proposer, as in "3.1".
func (b Ballot) String() string { return fmt.Sprintf("%d.%d", b.Count(), b.Leader()) }
