package zkport_test

import (
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"quorumlab/network/server/internal/zkport"
	service "quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/jute"
	"quorumlab/protocols/zookeeper/tree"
)

func authentication(scheme, login string) tree.Operation {
	return tree.Operation{Op: tree.Authenticate, Identities: []tree.Identity{{Scheme: scheme, ID: login}}}
}

func TestRequireAuth(t *testing.T) {
	s := newService(t, zkport.Config{Words: []string{"*"}, RequireAuth: []string{"digest"}})
	s.awaitService()
	create := tree.Operation{Op: tree.Create, Path: "/a", ACL: tree.OpenACL()}
	wantRefusal := func(c *client, o tree.Operation) {
		t.Helper()
		if got := c.ask(o).Code; got != -124 {
			t.Errorf("without a login, operation %d gets the code %d", o.Op, got)
		}
		c.ends()
	}
	for _, o := range []tree.Operation{create, {Op: tree.GetData, Path: "/"}, {Op: service.Ping}} {
		c, _ := s.connect(service.ConnectRequest{Timeout: 5000})
		c.ask(authentication("ip", "127.0.0.1")) // A login by another scheme does not count.
		wantRefusal(c, o)
	}

	// What is pipelined behind a refused request is not executed, even after a login.
	c, _ := s.connect(service.ConnectRequest{Timeout: 5000})
	var packets [][]byte
	for _, o := range []tree.Operation{create, authentication("digest", "ann:pw"), create} {
		packets = append(packets, jute.AppendRequest(nil, &service.Request{Xid: 1, Operation: o}))
	}
	c.write(slices.Concat(packets...))
	if got := c.answer(tree.Create); got.Result.Code != tree.AuthRequired || got.Zxid != 0 {
		t.Errorf("the first request gets %+v", got)
	}
	c.ends()

	c, welcome := s.connect(service.ConnectRequest{Timeout: 20_000})
	c.ask(authentication("digest", "ann:pw"))
	if got := c.ask(create).Code; got != tree.OK {
		t.Errorf("after a login, create gets the code %d", got)
	}
	again, _ := s.connect(service.ConnectRequest{Timeout: 20_000, Session: welcome.Session, Password: welcome.Password})
	wantRefusal(again, tree.Operation{Op: tree.GetData, Path: "/a"})
}

// statusCounter is a server that counts the calls of Status.
type statusCounter struct {
	*service.Server
	calls atomic.Int64
}

func (s *statusCounter) Status() service.Status {
	s.calls.Add(1)
	return s.Server.Status()
}

// Anybody can send logins to the admin port, and each is checked in the event loop.
func TestWrongLoginDoesNotVisitTheTree(t *testing.T) {
	driver := newServiceDriver(t)
	node := &statusCounter{Server: driver.Node.(*service.Server)}
	driver.Node = node
	s := start(t, zkport.Config{Words: []string{"*"}}, driver)
	s.awaitService()
	before := node.calls.Load()
	s.port.OwnsRoot("ann:guess", false)
	if calls := node.calls.Load() - before; before == 0 || calls > 0 {
		t.Errorf("the status was computed %d times for monitoring, and %d times for a wrong login", before, calls)
	}
}

func TestOwnsRoot(t *testing.T) {
	s := newService(t, zkport.Config{Words: []string{"*"}})
	s.awaitService()
	c, _ := s.connect(service.ConnectRequest{Timeout: 20_000})
	c.ask(authentication("digest", "ann:pw"))
	grant := func(permissions tree.Permissions) {
		c.ask(tree.Operation{Op: tree.SetACL, Path: "/", Version: -1, ACL: []tree.ACL{{Permissions: permissions, Identity: tree.Identity{Scheme: "auth"}}}})
	}
	grant(tree.All)
	for limit := time.Now().Add(waitTimeout); !s.port.OwnsRoot("ann:pw", false); { // The server learns within a tick that it has caught up.
		if time.Now().After(limit) {
			t.Fatal("the root's owner is refused")
		}
	}
	if s.port.OwnsRoot("ann:other", false) || s.port.IsSuperuser("") {
		t.Error("a wrong login is accepted")
	}
	grant(tree.Read | tree.Admin)
	if s.port.OwnsRoot("ann:pw", false) {
		t.Error("a login without all permissions is accepted")
	}
	c.ask(tree.Operation{Op: tree.SetACL, Path: "/", Version: -1, ACL: tree.OpenACL()})
	if s.port.OwnsRoot("ann:pw", false) {
		t.Error("an ACL for everybody counts")
	}
}

func TestRefusalFollowsEarlierAnswers(t *testing.T) {
	runInVirtualTime(t, zkport.Config{RequireAuth: []string{"digest"}}, func(t *testing.T, s *fixture) {
		c := s.unbuffered(time.Hour)
		c.send(encode(authentication("ip", "")), call(2, tree.Delete))
		wantEqual(t, "first xid", c.answer(tree.Authenticate).Xid, 1)
		wantEqual(t, "second code", c.answer(0).Result.Code, tree.AuthRequired)
		c.ends()
		s.wantDrops(map[string]float64{"login_required": 1})
	})
}

// The connection itself can prove a login, which later claims neither undo nor extend.
func TestClaimsProveOnlyWhatIsTrue(t *testing.T) {
	s := newFixture(t, zkport.Config{RequireAuth: []string{"ip"}})
	c, _ := s.connect(service.ConnectRequest{})
	for i, test := range []struct {
		scheme string
		want   []tree.Identity
	}{{"super", nil}, {"x509", nil}, {"ip", []tree.Identity{{Scheme: "ip", ID: "127.0.0.1"}}}} {
		c.ask(authentication(test.scheme, "10.0.0.1"))
		wantEqual(t, "code of the next request", c.ask(tree.Operation{Op: service.Ping}).Code, tree.OK)
		if got := s.node.calls[2*i].Operation.Identities; !slices.Equal(got, test.want) {
			t.Errorf("a claim of %s proves %v, want %v", test.scheme, got, test.want)
		}
	}
}

// skipACL belongs to the connection, so it ends when the session moves to a port without it.
func TestSkipACL(t *testing.T) {
	var audit journal
	s := newService(t, zkport.Config{Words: []string{"*"}, SkipACL: true, Audit: &audit})
	s.awaitService()
	c, welcome := s.connect(service.ConnectRequest{Timeout: 20_000})
	c.ask(createFor("/ann", "sasl", "ann"))
	for _, o := range []tree.Operation{getData("/ann"), createFor("/ann/a", "sasl", "ann"), {Op: tree.SetData, Path: "/zookeeper/config", Version: -1}} {
		wantEqual(t, "code for "+o.Path, c.ask(o).Code, tree.OK)
	}
	wantEqual(t, "code of an auth ACL without a login", c.ask(createFor("/b", "auth", "")).Code, tree.InvalidACL)
	wantEqual(t, "identities", len(c.ask(tree.Operation{Op: tree.WhoAmI}).Identities), 1)
	wantEqual(t, "audit lines that name skipACL", audit.count("skipACL"), 0)

	strict := &fixture{t: t, port: zkport.New(zkport.Config{})}
	defer strict.port.Close(t.Context())
	strict.port.SetDriver(s.driver)
	c = strict.pipe()
	c.write(jute.AppendConnectRequest(nil, service.ConnectRequest{Timeout: 20_000, Session: welcome.Session, Password: welcome.Password}))
	c.read()
	wantEqual(t, "code at the other port", c.ask(getData("/ann")).Code, tree.NoAuth)
}
