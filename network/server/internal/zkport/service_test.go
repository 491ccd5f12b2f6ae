package zkport_test

import (
	"fmt"
	"sync"
	"testing"
	"time"

	"quorumlab/network/server/internal/zkport"
	"quorumlab/network/server/zkclient"
	"quorumlab/network/tcp"
	"quorumlab/protocols"
	"quorumlab/protocols/catalog"
	"quorumlab/protocols/codec"
	service "quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/jute"
	"quorumlab/protocols/zookeeper/tree"
)

// promptDisk keeps everything at once.
type promptDisk struct{ report func(uint64, error) }

func (d *promptDisk) Recover(report func(uint64, error)) (protocols.Disk, error) {
	d.report = report
	return protocols.Disk{}, nil
}
func (d *promptDisk) Persist(p protocols.Persist) { d.report(p.Mark, nil) }
func (*promptDisk) Close() error                  { return nil }

// newService is a stage with the real service on one node.
func newService(t *testing.T, config zkport.Config) *fixture {
	t.Helper()
	return start(t, config, newServiceDriver(t))
}

// newServiceDriver returns the configuration of a driver for a single real server.
func newServiceDriver(t *testing.T) tcp.Config {
	t.Helper()
	protocol, err := catalog.All().Lookup("zookeeper")
	if err != nil {
		t.Fatal(err)
	}
	parameters, err := protocols.ParameterValues(protocol, map[string]string{"containerInterval": "1", "requestBudget": protocol.ServerDefaults["requestBudget"]})
	if err != nil {
		t.Fatal(err)
	}
	node, err := protocol.New(protocols.Config{Self: 1, Nodes: []protocols.NodeID{1}, Tick: 10 * time.Millisecond, Parameters: parameters, Machine: protocol.NewMachine(nil)})
	if err != nil {
		t.Fatal(err)
	}
	codec, err := codec.NewCodec(protocol.Types)
	if err != nil {
		t.Fatal(err)
	}
	return tcp.Config{
		Cluster: "test", Self: 1, Links: protocol.Links, Node: node, Codec: codec, Disk: &promptDisk{},
		WallClockCommand: func(ahead time.Duration) protocols.Command { return service.WallClock(ahead) },
	}
}

// awaitService waits until the service has begun.
func (s *fixture) awaitService() {
	s.t.Helper()
	for limit := time.Now().Add(waitTimeout); s.word("isro") != "rw"; {
		if time.Now().After(limit) {
			s.t.Fatal("the service does not begin")
		}
	}
}

// ask asks one thing, and returns what came of it.
func (c *client) ask(o tree.Operation) tree.Result {
	c.t.Helper()
	c.write(jute.AppendRequest(nil, &service.Request{Xid: 1, Operation: o}))
	return c.answer(o.Op).Result
}

// The real service answers through the port: users by their passwords, and what goes by itself.
func TestService(t *testing.T) {
	s := newService(t, zkport.Config{Words: []string{"*"}, SuperDigest: "super:D/InIHSb7yEEbrWz8b9l71RjZJU="})
	s.awaitService()
	ann, _ := s.connect(service.ConnectRequest{Timeout: 5000})
	login := func(c *client, as string) tree.Code {
		return c.ask(tree.Operation{Op: tree.Authenticate, Identities: []tree.Identity{{Scheme: "digest", ID: as}}}).Code
	}
	login(ann, "ann:secret")
	own := []tree.ACL{{Permissions: tree.All, Identity: tree.Identity{Scheme: "auth"}}}
	ann.ask(tree.Operation{Op: tree.Create, Path: "/own", Data: "x", ACL: own})
	got := ann.ask(tree.Operation{Op: tree.GetACL, Path: "/own"})
	if want := "ann:7RJfAeIvrl4zdj6sS2fXrQHDvHM="; len(got.ACL) != 1 || got.ACL[0].Identity.ID != want {
		t.Errorf("%+v, want %s", got.ACL, want)
	}
	other, _ := s.connect(service.ConnectRequest{Timeout: 5000})
	for _, c := range []struct {
		as   string
		want tree.Code
	}{{"ann:wrong", tree.NoAuth}, {"super:test", tree.OK}} {
		login(other, c.as)
		if got := other.ask(tree.Operation{Op: tree.GetData, Path: "/own"}); got.Code != c.want {
			t.Errorf("%s reads it with %v, want %v", c.as, got.Code, c.want)
		}
	}
	other.ask(tree.Operation{Op: tree.CreateContainer, Path: "/c", ACL: tree.OpenACL(), Flags: tree.Container})
	other.ask(tree.Operation{Op: tree.Create, Path: "/c/a", ACL: tree.OpenACL()})
	other.ask(tree.Operation{Op: tree.Delete, Path: "/c/a", Version: -1})
	for limit := time.Now().Add(waitTimeout); other.ask(tree.Operation{Op: tree.Exists, Path: "/c"}).Code != tree.NoNode; {
		if time.Now().After(limit) {
			t.Fatal("an empty container stays")
		}
	}
	if login(other, "x"); other.ask(tree.Operation{Op: tree.CloseSession}).Code != tree.OK {
		t.Error("the session does not end")
	}
	other.ends()
}

// A zkclient.Client skips a server that is down, and each of its goroutines gets its own answer.
// The creation times of znodes come from the wall clock.
func TestClientSharesItsSession(t *testing.T) {
	s := newService(t, zkport.Config{})
	client := zkclient.Connect(t.Context(), zkclient.Options{Servers: func() []string { return []string{"127.0.0.1:1", s.address} }, SessionTimeout: 40 * time.Second})
	defer client.Close()
	var all sync.WaitGroup
	for i := range 20 {
		all.Go(func() {
			path := fmt.Sprint("/", i)
			got, err := client.Call(t.Context(), tree.Operation{Op: tree.CreateStat, Path: path, ACL: tree.OpenACL()})
			if err != nil || got.Path != path || time.Since(time.UnixMilli(got.Stat.Ctime)).Abs() > time.Minute {
				t.Errorf("%s: %+v, %v", path, got, err)
			}
		})
	}
	all.Wait()
}
