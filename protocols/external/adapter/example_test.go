package adapter_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"testing"

	"quorumlab/protocols"
	"quorumlab/protocols/external/adapter"
	"quorumlab/scenarios/labtest"
)

// replicatedLog stands for a library and its Server. Node 1 always leads, so there are no terms, and an
// entry is committed once every node has it.
type replicatedLog struct {
	env     *adapter.Env
	entries [][]byte
	// lengths holds, at the leader, the length of each follower's log.
	lengths map[protocols.NodeID]int
}

// packet holds the leader's entries after the first Length, or the length of a follower's log.
type packet struct {
	Length, Commit int
	Entries        [][]byte
}

func newReplicatedLog(env *adapter.Env) *replicatedLog {
	return &replicatedLog{env: env, lengths: map[protocols.NodeID]int{}}
}

func (l *replicatedLog) Start(records [][]byte) {
	l.entries = records
	l.env.Logger().Infof("recovered %d entries", len(records))
	if l.env.Config.Self == 1 {
		l.env.SetRole(adapter.Leader, 0)
	}
}

func (l *replicatedLog) Propose(request []byte) error {
	if l.env.Config.Self != 1 {
		return errors.New("not the leader")
	}
	l.append(request)
	l.Tick()
	return nil
}

func (l *replicatedLog) Tick() {
	if l.env.Config.Self == 1 {
		for _, id := range l.env.Config.Nodes {
			l.send(id, "Append", packet{l.lengths[id], int(l.env.AppliedIndex()), l.entries[l.lengths[id]:]})
		}
	}
}

func (l *replicatedLog) Receive(from protocols.NodeID, message []byte) {
	var p packet
	if err := json.Unmarshal(message, &p); err != nil {
		panic(err)
	}
	if l.env.Config.Self == 1 {
		l.lengths[from], p.Commit = max(l.lengths[from], p.Length+len(p.Entries)), len(l.entries)
		for _, id := range l.env.Config.Nodes {
			p.Commit = min(p.Commit, l.lengths[id])
		}
	} else {
		for len(l.entries) < p.Length+len(p.Entries) {
			l.append(p.Entries[len(l.entries)-p.Length])
		}
		l.send(1, "Ack", packet{Length: len(l.entries)})
	}
	for index := l.env.AppliedIndex(); index < uint64(p.Commit); index++ {
		l.env.Apply(index+1, 0, l.entries[index])
	}
}

func (l *replicatedLog) append(entry []byte) {
	l.entries = append(l.entries, entry)
	l.env.Append(entry)
}

func (l *replicatedLog) send(to protocols.NodeID, messageType string, p packet) {
	data, _ := json.Marshal(p)
	l.env.Send(to, messageType, data)
}

func Example() {
	protocol := adapter.Protocol(protocols.Protocol{Name: "mine"}, adapter.Library{
		NewServer:    func(env *adapter.Env) adapter.Server { return newReplicatedLog(env) },
		MessageTypes: []string{"Append", "Ack"},
	})
	// Unlike a consensus protocol, this one stops while any node is down.
	protocol.Lab.Guarantees = func(protocols.Config) protocols.Guarantees {
		return protocols.Guarantees{Waived: []string{"liveness", "convergence"}}
	}
	testing.Benchmark(func(t *testing.B) { // A test would use its own t, and a program would call command.Main(protocol).
		defer t.SkipNow() // Run only once.
		labtest.Sweep(t, protocol, labtest.SweepOptions{Seeds: 100})
		fmt.Println("failed:", t.Failed())
	})
	// Output: failed: false
}
