package resource

import (
	"fmt"
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/commit"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/support/restore"
)

// Ownership divides requests among the nodes that own their keys.
type Ownership commit.Ranges

// ReadOwnership is like commit.ReadRanges.
func ReadOwnership(r *protocols.ParameterReader) Ownership { return Ownership(commit.ReadRanges(r)) }

// Owner returns the node that owns a key.
func (o Ownership) Owner(key string) protocols.NodeID { return commit.Ranges(o).Owner(key) }

// Part holds the commands of a client's request that one participant executes.
type Part struct {
	// Node is the participant.
	Node protocols.NodeID
	// Commands holds the commands on the keys that Node owns.
	Commands []kv.Command
	// Indices holds the position of each of Commands in the client's request.
	Indices []int
	// Restore is the node's share of a restore.Part, or nil.
	Restore protocols.Command
}

// IsReadOnly reports whether p, one participant's share of a transaction, consists only of reads.
func (p *Part) IsReadOnly() bool { return isReadOnly(p.Commands) }

// Split divides a client's command into one part for each node that owns some of its keys, in
// increasing order of node. conditional is true if command is a kv.Transaction, which aborts as a
// whole if one of its conditions fails. Split returns an error for an empty transaction or an
// unknown type of command.
func (o Ownership) Split(command protocols.Command) (parts []Part, conditional bool, err error) {
	var commands []kv.Command
	switch c := command.(type) {
	case kv.Command:
		if c.Op == kv.Mark || c.Op == kv.ReadCopy {
			return o.splitBackupCommand(c)
		}
		commands = []kv.Command{c}
	case kv.Transaction:
		commands = c.Commands
		conditional = true
	case restore.Part:
		return o.splitRestore(c)
	default:
		return nil, false, fmt.Errorf("command is a %T, not a kv.Command or kv.Transaction", command)
	}
	if len(commands) == 0 {
		return nil, false, fmt.Errorf("the transaction has no commands")
	}
	parts = make([]Part, 0, len(commands))
	for place, c := range commands {
		owner := o.Owner(c.Key)
		at, found := slices.BinarySearchFunc(parts, owner, func(p Part, node protocols.NodeID) int { return int(p.Node) - int(node) })
		if !found {
			parts = slices.Insert(parts, at, Part{Node: owner})
		}
		parts[at].Commands = append(parts[at].Commands, c)
		parts[at].Indices = append(parts[at].Indices, place)
	}
	return parts, conditional, nil
}

// Nodes returns the participants of a transaction, given the parts into which its commands were
// split.
func Nodes(parts []Part) []protocols.NodeID {
	nodes := make([]protocols.NodeID, len(parts))
	for i := range parts {
		nodes[i] = parts[i].Node
	}
	return nodes
}

// Writers returns the participants that may write, given the parts into which a transaction's
// commands were split.
func Writers(parts []Part) []protocols.NodeID {
	var writers []protocols.NodeID
	for i := range parts {
		if !parts[i].IsReadOnly() {
			writers = append(writers, parts[i].Node)
		}
	}
	return writers
}

// Join combines the participants' results into the result for the client; results[i] belongs to
// parts[i]. isTransaction is true if the client sent a kv.Transaction, and false if it sent a
// single command.
func Join(parts []Part, isTransaction bool, results [][]kv.Result) protocols.Result {
	if !isTransaction {
		return results[0][0]
	}
	count := 0
	for i := range parts {
		count += len(parts[i].Indices)
	}
	joined := make([]kv.Result, count)
	for i := range parts {
		for k, place := range parts[i].Indices {
			joined[place] = results[i][k]
		}
	}
	return kv.TransactionResult{Results: joined}
}

// ErrorResult returns the client's result for a command that is invalid for the reason err.
func ErrorResult(command protocols.Command, err error) protocols.Result {
	if _, transaction := command.(kv.Transaction); transaction {
		return kv.TransactionResult{Aborted: true, Error: err.Error()}
	}
	if _, isPart := command.(restore.Part); isPart {
		return restore.Result{Refusal: restore.Invalid, Reason: err.Error()}
	}
	return kv.Result{Error: err.Error()}
}
