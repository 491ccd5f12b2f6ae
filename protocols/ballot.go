package protocols

import "fmt"

// Ballot numbers an attempt to lead: a count in the high 48 bits, the node that makes the
// attempt in the low 16, so that two nodes never make the same one. 0 precedes all others.
type Ballot uint64

// NewBallot puts a ballot together.
func NewBallot(count uint64, leader NodeID) Ballot { return Ballot(count<<16 | uint64(leader)) }

// Count returns the ballot's count.
func (b Ballot) Count() uint64 { return uint64(b >> 16) }

// Leader returns whose ballot it is.
func (b Ballot) Leader() NodeID { return NodeID(b & 0xffff) }

// After returns a node's ballot with the next count.
func (b Ballot) After(leader NodeID) Ballot { return NewBallot(b.Count()+1, leader) }

// String shows the count and the node, as in 3.1.
func (b Ballot) String() string { return fmt.Sprintf("%d.%d", b.Count(), b.Leader()) }
