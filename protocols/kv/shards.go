package kv

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"quorumlab/protocols"
)

// ReadCopyCommand returns the command that reads one part, counted from 0, of a node's copy with the given name.
func ReadCopyCommand(node protocols.NodeID, name string, part int) Command {
	return Command{Op: ReadCopy, Key: strconv.Itoa(int(node)), Expect: name, Value: strconv.Itoa(part)}
}

// A ShardReader reads all keys of a cluster in which each node owns some, as of one instant. Its caller sends
// Command to any node until there is a result, passes that to Advance, and goes on until IsDone.
type ShardReader struct {
	// Nodes lists the nodes whose keys have yet to be read, in increasing order. At first these are all nodes.
	Nodes []protocols.NodeID
	// Names holds the name of the copy of each of Nodes. It is nil until a Mark has succeeded.
	Names []Result
	// Parts holds what has been read of the first node's copy.
	Parts []protocols.Record
}

// HasGuesses reports whether one of Nodes has guessed the outcome of a transaction, and has not learned that it was right.
// The copies may then have only a part of that transaction.
func (r *ShardReader) HasGuesses() bool {
	return slices.ContainsFunc(r.Names, func(name Result) bool { return name.Found })
}

// CopyName returns the name of a node's copy that reflects its log before the index logEnd. unique tells it from all others.
func CopyName(unique string, logEnd uint64) string { return fmt.Sprint(unique, "@", logEnd) }

// LogEnds returns, for each of Nodes, the index in the CopyName of its copy. It returns nil until a Mark has succeeded.
func (r *ShardReader) LogEnds() map[protocols.NodeID]uint64 {
	if r.Names == nil {
		return nil
	}
	ends := map[protocols.NodeID]uint64{}
	for i, name := range r.Names {
		_, end, _ := strings.Cut(name.Value, "@")
		ends[r.Nodes[i]], _ = strconv.ParseUint(end, 10, 64)
	}
	return ends
}

// IsDone reports whether all keys have been read.
func (r *ShardReader) IsDone() bool { return len(r.Nodes) == 0 }

// Command returns the next command. It is harmless to repeat.
func (r *ShardReader) Command() Command {
	if r.Names == nil {
		return Command{Op: Mark}
	}
	return ReadCopyCommand(r.Nodes[0], r.Names[0].Value, len(r.Parts))
}

// Advance takes the result of Command. If that completes a node's copy, it returns the keys and values of that node.
func (r *ShardReader) Advance(result protocols.Result) (map[string]string, error) {
	if r.Names == nil {
		marked, _ := result.(TransactionResult)
		if marked.Aborted || len(marked.Results) != len(r.Nodes) {
			return nil, errors.New("the protocol has not made a copy at each node")
		}
		r.Names = marked.Results
		return nil, nil
	}
	end, isEnd := result.(Result)
	if !isEnd {
		r.Parts = append(r.Parts, result)
		return nil, nil
	}
	if end.Error != "" {
		return nil, fmt.Errorf("node %d: %s", r.Nodes[0], end.Error)
	}
	snapshot, err := new(KV).JoinSnapshot(r.Parts)
	if err != nil {
		return nil, err
	}
	*r = ShardReader{Nodes: r.Nodes[1:], Names: r.Names[1:]}
	return snapshot.(kvSnapshot).Values, nil
}
