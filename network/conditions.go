package network

import (
	"math/bits"
	"time"

	"quorumlab/protocols"
)

// Conditions describe the delay, loss and bandwidth of one direction of a simulated link. The zero
// value is a perfect link. Only the simulator uses Conditions; the model checker does not.
type Conditions struct {
	// Delay is the one-way latency.
	Delay Distribution `json:"delay,omitzero"`
	// Loss is the probability that a datagram is lost. Streams retransmit, and ignore it.
	Loss Probability `json:"loss,omitzero"`
	// Duplicate is the probability that a datagram is delivered twice. Streams ignore it.
	Duplicate Probability `json:"duplicate,omitzero"`
	// Reorder is the probability that a datagram is delayed by ReorderDelay. Streams ignore it.
	Reorder Probability `json:"reorder,omitzero"`
	// ReorderDelay is added to the delay of a reordered packet, so that later packets overtake it.
	ReorderDelay Distribution `json:"reorder_delay,omitzero"`
	// Corrupt is the probability that a packet arrives with flipped bits. The checksum detects that: a
	// datagram is discarded, and a stream breaks.
	Corrupt Probability `json:"corrupt,omitzero"`
	// Bandwidth is in bytes per second. It is 0 if there is no limit.
	Bandwidth uint64 `json:"bandwidth,omitzero"`
	// MTU is the size in bytes, headers included, above which a message never arrives, as on a path
	// whose MTU discovery is broken. It is 0 if there is no limit.
	MTU uint64 `json:"mtu,omitzero"`
}

// Transit says what happens to one simulated packet: its delay, and whether it is lost, corrupted
// or duplicated.
type Transit struct {
	// Delay is the time until the packet arrives.
	Delay time.Duration
	// Lost is true if the packet does not arrive.
	Lost bool
	// Corrupted is true if the packet arrives with flipped bits.
	Corrupted bool
	// Duplicated is true if a second copy is delivered.
	Duplicated bool
	// DuplicateDelay is the delay of the second copy, if there is one.
	DuplicateDelay time.Duration
}

// DrawTransit decides at random how long a packet is delayed and whether it is corrupted. On a
// datagram link it also decides whether the packet is lost, duplicated or reordered. Each yes-or-no
// choice takes one number from s, before any delay is drawn, so changing one probability does not
// affect the other yes-or-no choices.
func (c *Conditions) DrawTransit(s Source, kind protocols.LinkKind) (transit Transit) {
	reordered := false
	transit.Corrupted = Chance(s, c.Corrupt)
	if kind == protocols.Datagram {
		transit.Lost = Chance(s, c.Loss)
		transit.Duplicated = Chance(s, c.Duplicate)
		reordered = Chance(s, c.Reorder)
	}
	transit.Delay = c.Delay.Draw(s)
	if reordered {
		transit.Delay += c.ReorderDelay.Draw(s)
	}
	if transit.Duplicated {
		transit.DuplicateDelay = c.Delay.Draw(s)
	}
	return transit
}

// LongestDelay returns Delay.Longest, plus that of ReorderDelay if packets are reordered.
func (c *Conditions) LongestDelay() time.Duration {
	if c.Reorder > 0 {
		return c.Delay.Longest() + c.ReorderDelay.Longest()
	}
	return c.Delay.Longest()
}

// Transmission returns how long a message of the given size occupies the link: bytes/Bandwidth,
// rounded up to a nanosecond and limited to MaxDelay. The simulator does not start to transmit the
// next message before that time has passed.
func (c Conditions) Transmission(bytes uint64) time.Duration {
	if c.Bandwidth == 0 {
		return 0
	}
	high, low := bits.Mul64(bytes, uint64(time.Second))
	low, carry := bits.Add64(low, c.Bandwidth-1, 0)
	high += carry
	if high >= c.Bandwidth {
		return MaxDelay
	}
	nanoseconds, _ := bits.Div64(high, low, c.Bandwidth)
	return time.Duration(min(nanoseconds, uint64(MaxDelay)))
}
