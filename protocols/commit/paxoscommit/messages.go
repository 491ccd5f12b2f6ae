package paxoscommit

import (
	"fmt"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/commit/internal/txnmanager"
	"quorumlab/protocols/i18n"
)

// The coordinator's requests to participants. Watermark says that no late copy of a message
// about its transactions with lower counts may restart one (resource.Store.Advance); those
// among them with counts from Born on are over at all resource managers.

// Perform asks the only participant to execute its part and to commit.
type Perform txnmanager.Order

// Execute asks a participant to execute its part and to wait. It is sent only
// where one of several participants changes nothing.
type Execute txnmanager.Order

// Prepare asks a participant for its vote. Managers are the resource managers, the
// participants that write. Executed: an Execute preceded it.
type Prepare struct {
	Request         resource.Request
	Watermark, Born uint64
	Managers        []protocols.NodeID
	Executed        bool
}

// Performed answers Perform. By then an update is committed, or refused for good.
type Performed txnmanager.Reported

// Executed answers Execute.
type Executed txnmanager.Reported

// Voted reports a NO or a read-only vote to the coordinator. A YES goes to the acceptors.
type Voted struct {
	Transaction resource.ID
	Vote        resource.Vote
	Answer      txnmanager.Answer
	// Forced: the NO is on disk, so that it can never become a YES.
	Forced bool
}

// Offered is phase 2a of ballot 0: a resource manager proposes to an acceptor, in
// its own instance, that it is prepared.
type Offered struct {
	Transaction     resource.ID
	Managers        []protocols.NodeID
	Answer          txnmanager.Answer
	Watermark, Born uint64
}

// Phase1a asks an acceptor to take part in a ballot, in all instances of the
// transaction.
type Phase1a struct {
	Transaction resource.ID
	Managers    []protocols.NodeID
	Ballot      Ballot
}

// Phase1b is that promise. Values, if any, were accepted last, in the ballot Accepted.
type Phase1b struct {
	Transaction resource.ID
	Ballot      Ballot
	Accepted    Ballot
	Values      []Value
}

// Phase2a proposes a value a manager.
type Phase2a struct {
	Transaction resource.ID
	Managers    []protocols.NodeID
	Ballot      Ballot
	Values      []Value
}

// Phase2b reports that the acceptor has accepted, in all instances. In ballot 0 it carries
// the results of the managers' commands.
type Phase2b struct {
	Transaction resource.ID
	Ballot      Ballot
	Values      []Value
	Answers     []txnmanager.Answer
}

// Higher tells the leader of a ballot that the acceptor takes part in a higher one.
type Higher struct {
	Transaction resource.ID
	Ballot      Ballot
	// Floor says that the ballot is only the acceptor's floor: it was led in a transaction that is over.
	Floor bool
}

// Decide announces the decision. Answer: the sender, the coordinator, must be told when it
// is on disk.
type Decide struct {
	Transaction resource.ID
	Decision    resource.Decision
	Answer      bool
}

// Done answers Decide.
type Done struct {
	Transaction resource.ID
	Decision    resource.Decision
}

// Forgettable asks a resource manager, or the coordinator, if it is done with a
// transaction, so that an acceptor may forget it.
type Forgettable struct {
	Transaction resource.ID
	Manager     bool
}

// Settled answers Forgettable.
type Settled struct{ Transaction resource.ID }

// CheckDurable reports whether what was performed is on the sender's disk.
func (m Performed) CheckDurable(durable protocols.Disk) i18n.Message {
	return protocols.Unless(m.Vote != resource.Yes || resource.IsResolved(durable, m.Transaction, resource.Commit),
		"that transaction %v is committed is not on disk", m.Transaction)
}

// CheckDurable reports whether a NO that counts for good is on the sender's disk.
func (m Voted) CheckDurable(durable protocols.Disk) i18n.Message {
	return protocols.Unless(!m.Forced || resource.IsResolved(durable, m.Transaction, resource.Abort),
		"its NO to transaction %v is not on disk", m.Transaction)
}

// CheckDurable reports whether the manager is prepared on its disk.
func (m Offered) CheckDurable(durable protocols.Disk) i18n.Message {
	return protocols.Unless(resource.IsPrepared(durable, m.Transaction),
		"that it is prepared for transaction %v is not on disk", m.Transaction)
}

// CheckDurable reports whether a resource manager that leads will know, in its next life,
// that it has led the ballot: it must lead none twice.
func (m Phase1a) CheckDurable(durable protocols.Disk) i18n.Message {
	id := m.Transaction
	doubtful := resource.IsPrepared(durable, id) &&
		!resource.IsResolved(durable, id, resource.Commit) && !resource.IsResolved(durable, id, resource.Abort)
	_, led := kept(durable, id)
	return protocols.Unless(!doubtful || led >= m.Ballot,
		"that it leads ballot %v of transaction %v is not on disk", m.Ballot, m.Transaction)
}

// CheckDurable reports whether the promise, and what was accepted, is on the acceptor's disk.
func (m Phase1b) CheckDurable(durable protocols.Disk) i18n.Message {
	a, _ := kept(durable, m.Transaction)
	switch {
	case a.Promised < m.Ballot:
		return i18n.Plain(fmt.Sprintf("that it takes part in ballot %v of transaction %v is not on disk", m.Ballot, m.Transaction))
	case m.Values != nil && (a.Values == nil || a.Ballot < m.Accepted):
		return i18n.Plain(fmt.Sprintf("what it accepted in ballot %v of transaction %v is not on disk", m.Accepted, m.Transaction))
	}
	return i18n.Message{}
}

// CheckDurable reports whether the values are on the acceptor's disk as accepted.
func (m Phase2b) CheckDurable(durable protocols.Disk) i18n.Message {
	a, _ := kept(durable, m.Transaction)
	return protocols.Unless(a.Values != nil && a.Ballot >= m.Ballot,
		"what it accepted in ballot %v of transaction %v is not on disk", m.Ballot, m.Transaction)
}

// CheckDurable reports whether the decision is on the sender's disk. A manager that never
// voted YES has nothing to abort.
func (m Done) CheckDurable(durable protocols.Disk) i18n.Message {
	nothing := m.Decision == resource.Abort && !resource.IsPrepared(durable, m.Transaction)
	return protocols.Unless(nothing || resource.IsResolved(durable, m.Transaction, m.Decision),
		"the %s of transaction %v is not on disk", m.Decision, m.Transaction)
}

// kept returns a transaction as an acceptor's disk has it, and the highest ballot that its
// node has led as a manager.
func kept(disk protocols.Disk, id resource.ID) (a Acceptance, led Ballot) {
	snapshot, _ := disk.Snapshot.(resource.Snapshot)
	table, _ := snapshot.Protocol.(Table)
	for i := range table.Acceptances {
		if table.Acceptances[i].Transaction == id {
			a = table.Acceptances[i]
		}
	}
	for i := range table.Processes {
		if table.Processes[i].Transaction == id {
			led = table.Processes[i].Ballot
		}
	}
	for _, record := range disk.Log {
		switch r := record.(type) {
		case Led:
			if r.Transaction == id {
				led = max(led, r.Ballot)
			}
		case Promised:
			if r.Transaction == id {
				a.Promised = max(a.Promised, r.Ballot)
			}
		case Accepted:
			if r.Transaction == id {
				a.Promised, a.Ballot, a.Values = max(a.Promised, r.Ballot), r.Ballot, r.Values
			}
		}
	}
	return a, led
}
