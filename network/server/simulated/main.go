// Command simulated is the real server as a node of the simulator. `quorumlab sweep server` compiles
// it for WASI, and package network/server/simulated/realserver checks what it reports.
//
// Each process calls server.Run, with its log in /data and its ports on the simulated links. Beside
// the server it runs clients, which reach the servers only through those ports:
//
//   - gateway.go executes the scenario's reads and writes as ZooKeeper requests, at any server;
//   - probe.go sends its own server pipelined requests with watches and ephemeral znodes;
//   - fuzzer.go sends its own server random requests from ZooKeeper's whole API;
//   - commands.go takes the place of those three if the protocol has no ZooKeeper port;
//   - operator.go uses the admin port, and asks for a four-letter word.
//
// recorder.go reports what the consensus node exchanges with its driver, and relay.go compares that
// with what the clients exchange with the ZooKeeper port.
//
// The scenario's `protocol.settings` may hold the keys of realserver.Settings. Any other key is a
// parameter of the protocol, such as syncLimit.
package main

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"time"

	"quorumlab/network/server"
	"quorumlab/network/server/nodeconfig"
	"quorumlab/network/server/simulated/realserver"
	"quorumlab/network/tcp"
	"quorumlab/protocols"
	"quorumlab/protocols/codec"
)

// message is a message of Maelstrom's protocol that the program receives: `init`, or a request of
// the workload lin-kv.
type message struct {
	Src  string
	Body struct {
		Type     string
		ID       uint64   `json:"msg_id"`
		NodeID   string   `json:"node_id"`
		NodeIDs  []string `json:"node_ids"`
		Settings map[string]string
		// Key, Value, From and To are JSON texts.
		Key, Value, From, To json.RawMessage
	}
}

// machine is the simulated machine on which the process runs.
type machine struct {
	// names holds the names of all nodes, at the index ID-1.
	names []string
	self  protocols.NodeID
	realserver.Settings
	// exercised holds the invariants that this process has reported as exercised.
	exercised map[string]bool
	// padding is the text from which values are padded. It is "" until it is first needed.
	padding string
	// startTime is when the process started.
	startTime time.Time
	// encoder encodes the values that are reported by their hashes.
	encoder codec.Encoder
	// relays holds the latest connections of clients to their own server, by their tags.
	relays [relayTags]*relay
	// lastTag is the tag of the last of them.
	lastTag int32
	// isShuttingDown is true from the request for a shutdown until the server has stopped.
	isShuttingDown bool
	// lastZxid is the highest zxid that a client of this process has seen.
	lastZxid int64
}

func main() {
	var submit func(*message)
	for input := bufio.NewScanner(os.Stdin); input.Scan(); {
		var request message
		exitOnError(json.Unmarshal(input.Bytes(), &request))
		if request.Body.Type != "init" {
			locked(func() { submit(&request) })
			continue
		}
		settings, err := realserver.ParseSettings(request.Body.Settings)
		exitOnError(err)
		m := &machine{names: request.Body.NodeIDs, Settings: settings, exercised: map[string]bool{}, startTime: time.Now()}
		m.self = protocols.NodeID(slices.Index(m.names, request.Body.NodeID) + 1)
		m.reply(request.Src, request.Body.ID, `"type":"init_ok"`)
		go m.serve()
		go m.operate()
		if m.ChangesMembers {
			go m.changeMembers()
		}
		locked(func() {
			if submit = m.submitCommand; m.HasZooKeeperPort() {
				m.startProbe()
				m.startFuzzer()
				submit = m.startGateway().submit
			}
		})
	}
}

// exitOnError ends the process if err is not nil. The lab quotes the last line of the log.
func exitOnError(err error) {
	if err != nil {
		first, _, _ := strings.Cut(err.Error(), "\n")
		fmt.Fprintf(os.Stderr, "%v\n%s\n", err, first)
		os.Exit(1)
	}
}

// serve runs the server. If the settings say so, some processes soon shut it down cleanly and start
// it again, and others reload it.
func (m *machine) serve() {
	protocol := m.NewProtocol()
	mayRestart := m.Restarts && rand.N(3) == 0
	if m.Restarts && !mayRestart && rand.N(2) == 0 {
		time.AfterFunc(rand.N(maxRestartUptime), m.reload)
	}
	for ; ; mayRestart = false {
		config, err := nodeconfig.Parse(configPath, m.configFile(true))
		exitOnError(err)
		ctx, cancel := context.WithCancel(context.Background())
		var current *recorder
		newRecorder := func(server.Incarnation) (server.Recorder, error) {
			current = m.newRecorder()
			return current, nil
		}
		if mayRestart {
			time.AfterFunc(rand.N(maxRestartUptime), func() {
				if current != nil {
					locked(func() { m.isShuttingDown = true })
					cancel()
				}
			})
		}
		err = server.Run(ctx, protocol, config, server.WithRecorder(newRecorder), server.WithSegmentBytes(m.SegmentBytes))
		if ctx.Err() == nil {
			exitOnError(fmt.Errorf("the server has stopped: %w", err))
		}
		if cancel(); tcp.IsClosed(current.closed) {
			exitOnError(err)
		}
		// A server whose fsync stalls returns early, so that its process can exit. This process
		// must go on, so it waits for the rest of the shutdown.
		<-current.closed
		time.Sleep(10 * time.Millisecond)
		locked(func() { m.isShuttingDown = false })
	}
}

// maxRestartUptime is how long after the start of the process the server may be restarted. It is
// short, so that the cluster comes to rest soon after the scenario's last fault.
const maxRestartUptime = 1500 * time.Millisecond
