// Glomers is a node for all the Gossip Glomers challenges (fly.io/dist-sys). It tells the challenge
// from the messages that it receives, so one build serves them all:
//
//	GOOS=wasip1 GOARCH=wasm go build -o glomers.wasm ./protocols/external/examples/glomers
//	quorumlab test --bin glomers.wasm --workload broadcast
//
// The setting `bug` makes the node subtly wrong; bugs.go lists the choices:
//
//	quorumlab test --bin glomers.wasm --workload broadcast --nemesis partition --set protocol.settings.bug=no-retry
package main

import (
	"bufio"
	"fmt"
	"os"
	"slices"
	"strings"

	"quorumlab/protocols/support/maelstrom"
)

func main() {
	s := newServer()
	input := bufio.NewScanner(os.Stdin)
	input.Buffer(nil, 1<<24)
	for input.Scan() {
		if err := s.receive(input.Bytes(), s.handle); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
	}
}

// server holds the state of every challenge.
type server struct {
	*node
	broadcast *broadcast
	counter   *counter
	kafka     *kafka
	store     *store
	// generated is the number of unique IDs that this node has made.
	generated int
}

func newServer() *server {
	n := &node{callbacks: map[int]func(*body){}}
	return &server{node: n, counter: &counter{node: n}, kafka: newKafka(n), store: newStore(n)}
}

// handle passes a request to the challenge that it belongs to.
func (s *server) handle(m *message) {
	switch m.Body.Type {
	case "init":
		s.onInit(m)
	case "echo":
		s.onEcho(m)
	case "generate":
		s.onGenerate(m)
	case "topology": // Only the broadcast challenges send a topology.
		s.broadcast = newBroadcast(s.node)
		s.reply(m, fields{})
	case "broadcast", "gossip":
		if s.broadcast != nil { // Otherwise the sender will try again.
			s.broadcast.onMessages(m)
		}
	case "read":
		if s.broadcast != nil {
			s.broadcast.onRead(m)
		} else {
			s.counter.onRead(m)
		}
	case "add":
		s.counter.onAdd(m)
	case "send":
		s.kafka.onSend(m)
	case "poll", "commit_offsets", "list_committed_offsets":
		s.kafka.onKeys(m)
	case "txn":
		s.store.onTxn(m)
	case "replicate":
		s.store.onReplicate(m)
	default:
		s.refuse(m, maelstrom.NotSupported, "unknown request type "+m.Body.Type)
	}
}

func (s *server) onInit(m *message) {
	s.id = m.Body.NodeID
	s.all = m.Body.NodeIDs
	s.bug = m.Body.Settings.Bug
	if s.bug != "" && !slices.Contains(bugs(), s.bug) {
		fmt.Fprintf(os.Stderr, "unknown bug %q; the bugs are %s\n", s.bug, strings.Join(bugs(), ", "))
		os.Exit(2)
	}
	s.reply(m, fields{})
}

// onEcho solves challenge 1.
func (s *server) onEcho(m *message) {
	if s.bug == echoLowerCase {
		m.Body.Echo = []byte(strings.ToLower(string(m.Body.Echo)))
	}
	s.reply(m, fields{"echo": m.Body.Echo})
}

// onGenerate solves challenge 2. The node's name makes its IDs differ from those of other nodes, so
// it needs no messages and is available during a partition.
func (s *server) onGenerate(m *message) {
	s.generated++
	var id any = fmt.Sprintf("%s-%d", s.id, s.generated)
	if s.bug == overlappingIDs {
		id = 1000*slices.Index(s.all, s.id) + s.generated
	}
	s.reply(m, fields{"id": id})
}
