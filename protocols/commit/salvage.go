package commit

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/support/restore"
)

// Shard is a node whose keys can be salvaged.
type Shard interface {
	protocols.Resolver
	// Owner returns the node that owns a key.
	Owner(key string) protocols.NodeID
	// Contents returns what the node holds now. The caller must not modify it.
	Contents() Contents
	// CommittedKeys returns only the keys of Contents, in constant time.
	CommittedKeys() *kv.KV
	// Restoring returns the restore that is in progress or has been completed. The caller must not modify it.
	Restoring() *restore.State
	// LoggedOutcomes returns the outcome of each transaction for which the readable records of a disk have one.
	LoggedOutcomes(disk protocols.Disk) map[uint64]string
	// LastWrites returns, for each key that a readable record of the log changes if it commits, the index of the last such
	// record. That has the key's value before and after.
	LastWrites(disk protocols.Disk) map[string]uint64
	// LockedKeys returns the keys on which the transaction in a record has write locks.
	LockedKeys(record protocols.Record) []string
	// IsBehind reports whether this node's disk lacks its part of the last transaction that it shares with the given disk of
	// a peer, and that is committed there. It must then be an older copy.
	IsBehind(own, peer protocols.Disk) bool
}

// Contents is what one Shard holds.
type Contents struct {
	// Values holds the committed keys.
	Values map[string]string
	// Prepared holds the writes of the transactions in doubt, in increasing order of those.
	Prepared []PreparedWrites
	// Outcomes holds the outcomes that the node remembers.
	Outcomes map[uint64]string
	// Guesses holds the heuristic decisions that are unconfirmed or wrong.
	Guesses map[uint64]string
}

// PreparedWrites is one node's part of a transaction in doubt.
type PreparedWrites struct {
	// Transaction is the number of the transaction, as in notes.
	Transaction uint64
	// Node is the participant.
	Node protocols.NodeID
	// Writes holds a put or a delete for each key that a commit changes.
	Writes []kv.Command
	// Tentative is as in protocols.InDoubt. Only Salvage sets it.
	Tentative string
}

// A Survivor is a stopped node whose disk is left.
type Survivor struct {
	// ID is the node's own.
	ID protocols.NodeID
	// Node has not had an event.
	Node Shard
	// Disk has Salvaged set if it may have lost a record. Such a node is not asked: it might deny a vote or a decision.
	Disk protocols.Disk
	// BackupEnd, unless it is 0, is the index before which the caller has the outcome of the log from a backup. Transactions
	// that were prepared there are not in doubt.
	BackupEnd uint64
}

// Salvaged is the result of Salvage.
type Salvaged struct {
	// Values holds the survivors' keys, without the writes in InDoubt.
	Values map[string]string
	// InDoubt lists the parts of the transactions whose outcome is neither known nor guessed.
	InDoubt []PreparedWrites
	// HasGuesses is true if Values rests on a guess, made now or earlier.
	HasGuesses bool
}

// Salvage returns the keys of the survivors as of one instant. It recovers the nodes in memory, and lets those with intact
// disks resolve their transactions in doubt among themselves, by the protocol's own rules. For each that is left it
// takes an outcome that a log proves, or else another participant's guess, or else the result of guess, which is
// protocols.Commit, protocols.Abort or "".
func Salvage(survivors []Survivor, guess func(transaction uint64) string) Salvaged {
	resolveTogether(survivors)
	outcomes, tentative, guesses := map[uint64]string{}, map[uint64]string{}, map[uint64]string{}
	result := Salvaged{Values: map[string]string{}}
	var prepared []PreparedWrites
	for _, s := range survivors {
		contents := s.Node.Contents()
		for _, key := range slices.Sorted(maps.Keys(contents.Values)) {
			if s.Node.Owner(key) == s.ID || strings.HasPrefix(key, "\x00") { // A damaged snapshot may have any key.
				result.Values[key] = contents.Values[key]
			}
		}
		maps.Copy(outcomes, contents.Outcomes)
		maps.Copy(outcomes, s.Node.LoggedOutcomes(s.Disk))
		maps.Copy(guesses, contents.Guesses)
		lastWrites := s.Node.LastWrites(s.Disk)
		prepared = append(prepared, slices.DeleteFunc(contents.Prepared, func(p PreparedWrites) bool { return lastWrites[p.Writes[0].Key] < s.BackupEnd })...)
		for _, d := range s.Node.ListInDoubt() {
			tentative[d.Transaction] = cmp.Or(tentative[d.Transaction], d.Tentative)
			if d.IsCertain {
				outcomes[d.Transaction] = d.Tentative
			}
		}
	}
	result.HasGuesses = len(guesses) > 0
	for _, part := range prepared {
		id := part.Transaction
		decision := outcomes[id]
		if decision == "" {
			if decision = guesses[id]; decision == "" {
				decision = guess(id)
			}
			result.HasGuesses = result.HasGuesses || decision != ""
		}
		switch decision {
		case protocols.Commit:
			store := kv.KV{Values: result.Values}
			for _, write := range part.Writes {
				store.Execute(write)
			}
		case "":
			part.Tentative = tentative[id]
			result.InDoubt = append(result.InDoubt, part)
		}
	}
	return result
}

// salvageClient is the ID under which Salvage sends its commands.
const salvageClient = 1

// reunion drives survivors whose messages and fsyncs take no time. The other nodes are silent.
type reunion struct {
	survivors []Survivor
	now       time.Duration
	events    []scheduledEvent // in the order of time
	// unanswered counts the commands Resolve that have no reply yet.
	unanswered int
}

type scheduledEvent struct {
	at    time.Duration
	node  protocols.NodeID
	event protocols.Event
}

// resolveTogether recovers the survivors, and does for them what an operator's command Resolve does without a guess.
func resolveTogether(survivors []Survivor) {
	r := reunion{survivors: survivors}
	for _, s := range survivors {
		r.step(s.ID, protocols.Recovered{Disk: s.Disk})
	}
	for _, s := range survivors {
		for _, d := range s.Node.ListInDoubt() {
			r.unanswered++
			r.schedule(0, s.ID, protocols.Requested{Client: salvageClient, Request: uint64(r.unanswered), Command: protocols.Resolve{Transaction: d.Transaction}})
		}
	}
	for len(r.events) > 0 && (r.unanswered > 0 || r.events[0].at == r.now) {
		next := r.events[0]
		r.now, r.events = next.at, r.events[1:]
		r.step(next.node, next.event)
	}
}

func (r *reunion) schedule(after time.Duration, node protocols.NodeID, event protocols.Event) {
	at, _ := slices.BinarySearchFunc(r.events, r.now+after+1, func(e scheduledEvent, t time.Duration) int { return cmp.Compare(e.at, t) })
	r.events = slices.Insert(r.events, at, scheduledEvent{r.now + after, node, event})
}

func (r *reunion) cancel(node protocols.NodeID, timer protocols.Timer) {
	r.events = slices.DeleteFunc(r.events, func(e scheduledEvent) bool {
		fired, isTimer := e.event.(protocols.TimerFired)
		return isTimer && e.node == node && fired.Timer == timer
	})
}

func (r *reunion) step(node protocols.NodeID, event protocols.Event) {
	at := slices.IndexFunc(r.survivors, func(s Survivor) bool { return s.ID == node })
	if at < 0 {
		return
	}
	var effects protocols.Effects
	r.survivors[at].Node.Step(r.now, event, &effects)
	for _, effect := range effects {
		switch e := effect.(type) {
		case protocols.Send:
			r.schedule(0, e.To, protocols.Received{From: node, Message: e.Message})
		case protocols.Persist:
			r.schedule(0, node, protocols.Persisted{Mark: e.Mark})
		case protocols.SetTimer:
			r.cancel(node, e.Timer)
			// Timers that fired together would make the nodes outbid each other's ballots.
			r.schedule(e.Min+time.Duration(at+1), node, protocols.TimerFired{Timer: e.Timer})
		case protocols.CancelTimer:
			r.cancel(node, e.Timer)
		case protocols.Reply:
			if e.Client == salvageClient {
				r.unanswered--
			}
		}
	}
}
