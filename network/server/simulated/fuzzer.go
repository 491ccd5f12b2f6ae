package main

import (
	"math/rand/v2"
	"slices"
	"time"

	"quorumlab/network/server/nodeconfig"
	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/fuzzer"
	"quorumlab/protocols/zookeeper/tree"
)

// wireFuzzer is a node that sends the random requests of package fuzzer to the server on its own
// machine, while the run is busy. It checks nothing. `sweep zookeeper` compares the node's answers
// to such requests with a model, and relay.go checks that the port adds nothing to that.
type wireFuzzer struct {
	machine *machine
	client  fuzzer.Client
}

// largeRequestBytes is a size at which the port treats a request as large.
const largeRequestBytes = 17_000

// startFuzzer starts the machine's fuzzer, if the settings ask for one.
func (m *machine) startFuzzer() {
	if !m.Fuzzes {
		return
	}
	// A change of the members is left out, because it would name servers that do not exist. So are
	// unauthenticated clients, because the port decides who is one.
	features := slices.DeleteFunc(fuzzer.Features(), func(f fuzzer.Feature) bool { return f == "reconfigure" || f == "login" || rand.N(3) == 0 })
	interval := time.Duration(len(m.names)*len(m.names)) * 40 * time.Millisecond
	c := m.newClient("the fuzzer", &wireFuzzer{m, fuzzer.Client{
		Self: m.self, Servers: []protocols.NodeID{m.self}, Tick: nodeconfig.DefaultTick, Interval: interval, Features: features,
	}})
	c.invariants, c.cutsRequests = nil, true
	c.start()
}

// Step passes an event to the random client, and adapts its requests to a real port.
func (f *wireFuzzer) Step(now time.Duration, event protocols.Event, out *protocols.Effects) {
	if !f.machine.isBusy() {
		out.Send(f.machine.self, zookeeper.CloseConnection{})
		return
	}
	f.client.Step(now, event, out)
	f.adaptRequests(*out)
}

// adaptRequests changes, in place, the requests among the effects to suit a real port and its other
// clients.
func (f *wireFuzzer) adaptRequests(effects protocols.Effects) {
	for i, effect := range effects {
		send, _ := effect.(protocols.Send)
		request, isRequest := send.Message.(zookeeper.Request)
		switch o := &request.Operation; {
		case !isRequest:
			continue
		case o.Op == tree.Authenticate && len(o.Identities) == 0: // A failed login must claim something.
			o.Identities = []tree.Identity{{Scheme: "unknown"}}
		case o.Op == tree.SetACL && o.Path == "/zookeeper": // The gateway reads and checks this znode in every write.
			o.ACL = tree.OpenACL()
		case len(o.Data) > 500 && f.machine.ValueBytes >= largeRequestBytes && rand.N(2) == 0:
			o.Data = f.machine.paddingOf(rand.Int(), largeRequestBytes)
		}
		effects[i] = protocols.Send{To: send.To, Message: request}
	}
}
