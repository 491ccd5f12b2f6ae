package raft

import (
	"math"
	"slices"

	"quorumlab/protocols"
)

// isWellFormed reports whether a correct server could have built the message. Any other message is
// dropped, so that the assertions can rely on what gets into the log.
func isWellFormed(message protocols.Message) bool {
	switch m := message.(type) {
	case AppendEntries:
		last := m.Prev
		for i := range m.Entries {
			if e := &m.Entries[i]; !e.isWellFormed() || e.previous() != last {
				return false
			}
			last = m.Entries[i].At
		}
		return last.Term <= m.Term
	case InstallSnapshot:
		return m.Last.Term <= m.Term && m.Configuration.Index <= m.Last.Index && m.Last.Index <= math.MaxInt64
	case RepairChunk:
		return m.Configuration.Index <= m.Last.Index
	case RepairReply:
		return !slices.ContainsFunc(m.entries(), func(e Entry) bool { return !e.isWellFormed() })
	}
	return true
}

// isWellFormed reports whether a leader could have created e.
func (e *Entry) isWellFormed() bool {
	c, isConfiguration := e.Value.(Configuration)
	return e.At.Index > 0 && e.PrevTerm <= e.At.Term && (!isConfiguration || c.Index == e.At.Index)
}
