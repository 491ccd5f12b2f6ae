package cluster

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"quorumlab/checker/verdict"
	"quorumlab/checker/zkmodel"
	"quorumlab/network/server/zkclient"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/fuzzer"
	"quorumlab/protocols/zookeeper/tree"
	"quorumlab/scenarios/cluster/supervisor"
	"quorumlab/sim"
)

// A scenario's fuzzers run as clients in this process. What they have seen is compared with the model at the end.

// simulatedFeatures lists the features of a fuzzer that need settings of the server, or identities that only a simulation can claim.
var simulatedFeatures = []fuzzer.Feature{"read-only", "reconfigure", "login"}

// fuzzerLogins holds the logins of the fuzzers, in turn. They are the names by which a fuzzer's ACLs know its users.
var fuzzerLogins = []string{"ann:hash1", "ann:hash2", "bob:hash1"}

// realFuzzer is a fuzzer that records its connections, and sends only what the wire can carry.
type realFuzzer struct {
	*fuzzer.Client
	backend    *backend
	identities []tree.Identity
	// transcripts holds all its connections, and open the latest to each server.
	transcripts []*zkmodel.Transcript
	open        map[protocols.NodeID]*zkmodel.Transcript
	// early holds the requests that wait until a server has accepted the session.
	early map[protocols.NodeID][]zookeeper.Request
}

// realPendingMax is the number of unanswered requests at which a real fuzzer waits. Each lost response widens the search for an explanation.
const realPendingMax = 4

// startFuzzers starts the scenario's fuzzers, which run until ctx ends.
func (b *backend) startFuzzers(ctx context.Context) error {
	setup, host := b.config.Table.World.Setup(), "127.0.0.1"
	if b.options.Namespaces {
		host = supervisor.LabHost()
	}
	if b.foreign != nil && len(b.config.Run.Applications["fuzzer"]) > 0 {
		if version := oldRelease.FindString(b.askSrvr(ctx, b.foreign.members[0])); version != "" {
			return fmt.Errorf("the model follows ZooKeeper 3.9.6, but the server has the %s\n  hint: set ZOOKEEPER_HOME to a newer release", strings.Replace(version, ":", "", 1))
		}
	}
	for i, name := range b.config.Run.Applications["fuzzer"] {
		id := protocols.NodeID(1 + slices.Index(setup.Names, name))
		node, err := setup.Protocol.New(protocols.Config{Self: id, Nodes: b.config.Run.Cluster.IDs(), Members: setup.Members, Tick: setup.Tick, Parameters: setup.Parameters})
		if err != nil {
			return err
		}
		client, _ := protocols.As[*fuzzer.Client](node)
		client.IsHostile, client.PendingMax, client.Features = false, realPendingMax, b.realFeatures(id, client.Features)
		login := fuzzerLogins[i%len(fuzzerLogins)]
		f := &realFuzzer{
			Client: client, backend: b, identities: []tree.Identity{{Scheme: "ip", ID: host}, zkclient.UserACL(login)[0].Identity},
			open: map[protocols.NodeID]*zkmodel.Transcript{}, early: map[protocols.NodeID][]zookeeper.Request{},
		}
		application := zkclient.NewApplication(f, b.addressesFor(&sim.Client{Place: id}))
		application.Access.Login, b.fuzzers = login, append(b.fuzzers, f)
		b.clients.goroutines.Go(func() { application.Run(ctx) })
	}
	return nil
}

// oldRelease matches the answer to srvr of a ZooKeeper that answers differently from the model; for example, its watch events have no zxid.
var oldRelease = regexp.MustCompile(`version: 3\.[0-8]\.\d+`)

// realFeatures returns those of the given features that a real fuzzer can have. If none is given, the seed draws them for each fuzzer.
func (b *backend) realFeatures(id protocols.NodeID, features []fuzzer.Feature) []fuzzer.Feature {
	if features == nil {
		random := rand.New(rand.NewPCG(b.plan.selection.Seed, uint64(id)))
		features = slices.DeleteFunc(fuzzer.Features(), func(fuzzer.Feature) bool { return random.IntN(3) == 0 })
	}
	b.skip(i18n.New("cluster.skipped.fuzzer"))
	// A fuzzer without features would draw its own, so it gets one without a meaning.
	return append(slices.DeleteFunc(features, func(f fuzzer.Feature) bool { return slices.Contains(simulatedFeatures, f) }), "")
}

// Step implements protocols.Node.
func (f *realFuzzer) Step(now time.Duration, event protocols.Event, out *protocols.Effects) {
	switch e := event.(type) {
	case protocols.Received:
		if response, ok := e.Message.(zookeeper.Response); !ok || response.Xid != zookeeper.HeartbeatXid {
			f.record(e.From, e.Message)
		}
		if _, isWelcome := e.Message.(zookeeper.ConnectResponse); isWelcome {
			for _, request := range f.early[e.From] {
				f.send(e.From, request, out)
			}
		}
	case protocols.Disconnected:
		delete(f.open, e.Peer)
	}
	var effects protocols.Effects
	f.Client.Step(now, event, &effects)
	for _, effect := range effects {
		send, _ := effect.(protocols.Send)
		switch m := send.Message.(type) {
		case zookeeper.Request:
			f.send(send.To, m, out)
			continue
		case zookeeper.ConnectRequest:
			setup := f.backend.config.Table.World.Setup()
			f.open[send.To], f.early[send.To] = &zkmodel.Transcript{Client: setup.Name(f.Self), Server: setup.Name(send.To), Identities: f.identities}, nil
			f.transcripts = append(f.transcripts, f.open[send.To])
			f.record(send.To, m)
		case zookeeper.CloseConnection:
			delete(f.open, send.To)
		}
		*out = append(*out, effect)
	}
}

// record adds a message to the transcript of the connection to a server.
func (f *realFuzzer) record(server protocols.NodeID, m protocols.Message) {
	f.open[server].Messages = append(f.open[server].Messages, zkmodel.TimedMessage{At: f.backend.now(), Message: m})
}

// send records and sends a request, or keeps it until the server has answered the handshake.
func (f *realFuzzer) send(server protocols.NodeID, request zookeeper.Request, out *protocols.Effects) {
	switch t := f.open[server]; {
	case t == nil:
	case len(t.Messages) == 1:
		f.early[server] = append(f.early[server], request)
	default:
		if request = forTheWire(request); request.Xid != zookeeper.HeartbeatXid {
			f.record(server, request)
		}
		out.Send(server, request)
	}
}

// forTheWire replaces what only a simulated server understands or is known to have: the fuzzer's own logins and identities,
// the opcodes that are not for clients, creations that ZooKeeper's own client cannot express, and the znode with the configuration.
func forTheWire(r zookeeper.Request) zookeeper.Request {
	r.Operation = operationForTheWire(r.Operation)
	w := &r.WatchRequest
	w.Path = withoutConfig(w.Path)
	for _, paths := range []*[]string{&w.Data, &w.Exist, &w.Children, &w.Persistent, &w.Recursive} {
		*paths = slices.Clone(*paths)
		for i, path := range *paths {
			(*paths)[i] = withoutConfig(path)
		}
	}
	return r
}

func withoutConfig(path string) string {
	return strings.Replace(path, "/zookeeper/config", "/zookeeper", 1)
}

func operationForTheWire(o tree.Operation) tree.Operation {
	const unknownOpcode = 77
	if slices.Contains([]tree.Op{tree.Authenticate, tree.DeleteContainer, tree.ExpireSession, unknownOpcode}, o.Op) {
		return tree.Operation{Op: tree.WhoAmI}
	}
	if o.Op == tree.CreateContainer && o.Flags != tree.Container || o.Op == tree.CreateTTL && o.Flags != tree.WithTTL && o.Flags != tree.SequentialWithTTL {
		o.Op, o.TTL = tree.CreateStat, 0
	}
	o.Path, o.ACL, o.Parts = withoutConfig(o.Path), slices.Clone(o.ACL), slices.Clone(o.Parts)
	for i, entry := range o.ACL {
		switch id := entry.Identity; {
		case id.Scheme == "digest" && slices.Contains(fuzzerLogins, id.ID):
			o.ACL[i].Identity = zkclient.UserACL(id.ID)[0].Identity
		case id.Scheme == "sasl" || id.Scheme == "x509":
			o.ACL[i].Identity = tree.Identity{Scheme: "ip", ID: "10.0.0.0/8"}
		}
	}
	for i, part := range o.Parts {
		o.Parts[i] = operationForTheWire(part)
	}
	return o
}

// transcriptFile is the file in a run's folder that lists all messages of its fuzzers.
const transcriptFile = "fuzzers.log"

// transcripts returns the connections of all fuzzers, in the order in which they began. The fuzzers must have stopped.
func (b *backend) transcripts() (all []*zkmodel.Transcript) {
	for _, f := range b.fuzzers {
		all = append(all, f.transcripts...)
	}
	slices.SortStableFunc(all, func(x, y *zkmodel.Transcript) int { return cmp.Compare(x.Messages[0].At, y.Messages[0].At) })
	return all
}

// checkFuzzers compares what the fuzzers have seen with the model, and writes it to transcriptFile.
func (b *backend) checkFuzzers(ctx context.Context) (verdict.Verdict, error) {
	all := b.transcripts()
	var text []byte
	for number, t := range all {
		for _, m := range t.Messages {
			text = fmt.Appendf(text, "%.3f %s %s #%d %s\n", m.At.Seconds(), t.Client, t.Server, number+1, zkmodel.DescribeMessage(m.Message))
		}
	}
	return zkmodel.CheckTranscripts(ctx, all), os.WriteFile(filepath.Join(b.dir, transcriptFile), text, 0o644)
}
