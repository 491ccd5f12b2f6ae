package zkport_test

import (
	"crypto/tls"
	"encoding/binary"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"quorumlab/network/server/internal/digestmd5"
	"quorumlab/network/server/internal/zkport"
	"quorumlab/protocols"
	service "quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/jute"
	"quorumlab/protocols/zookeeper/tree"
)

func requiringSASL(limits zkport.Limits) zkport.Config {
	return zkport.Config{Words: []string{"*"}, RequireAuth: []string{"sasl"}, SASL: zkport.SASL{Passwords: passwords}, Limits: limits}
}

// zxid returns the number of operations that the real service has executed or queued.
func (s *fixture) zxid() (zxid int64) {
	s.driver.Inspect(s.t.Context(), func(node protocols.Node, _ time.Duration) {
		server := node.(*service.Server)
		zxid = server.Status().Zxid + int64(len(server.Queue))
	})
	return zxid
}

func encode(o tree.Operation) []byte {
	return jute.AppendRequest(nil, &service.Request{Xid: 1, Operation: o})
}

func resumption(session int64, password string) []byte {
	return jute.AppendConnectRequest(nil, service.ConnectRequest{Timeout: 20_000, Session: session, Password: password})
}

// misbehave sends packets on a new connection, and waits until the server closes it.
func (s *fixture) misbehave(packets ...[]byte) {
	s.t.Helper()
	c := s.pipe()
	go c.conn.Write(slices.Concat(packets...))
	if _, err := io.Copy(io.Discard, c.in); err != nil {
		s.t.Fatalf("the connection does not end: %v", err)
	}
}

func TestUnauthenticatedClientsDoNotMoveTheLog(t *testing.T) {
	s := newService(t, requiringSASL(zkport.Limits{}))
	s.awaitService()
	ann, welcome := s.connect(service.ConnectRequest{Timeout: 20_000})
	_, unused := s.connect(service.ConnectRequest{Timeout: 20_000})
	wantEqual(t, "zxid before any login", s.zxid(), 0)
	ann.logIn("ann")
	before := s.zxid()
	guess, _, _ := digestmd5.Respond(digestmd5.Challenge("old nonce"), "ann", passwords["ann"], "cnonce")
	hello, digest := connectRequest(), encode(authentication("digest", "ann:pw"))
	for name, packets := range map[string][][]byte{
		"a made-up session":     {resumption(5555, strings.Repeat("p", 16)), digest},
		"a guessed password":    {resumption(welcome.Session, strings.Repeat("p", 16))},
		"a long password":       {resumption(welcome.Session, strings.Repeat("p", 4000))},
		"a promised session":    {resumption(unused.Session, unused.Password)},
		"a stolen session":      {resumption(welcome.Session, welcome.Password), digest, call(1, tree.CloseSession)},
		"a close":               {hello, call(1, tree.CloseSession)},
		"another scheme":        {hello, digest, encode(authentication("ip", "")), call(2, tree.Sync)},
		"a claim of sasl":       {hello, encode(authentication("sasl", "ann")), call(2, tree.Sync)},
		"a claim of super":      {hello, encode(authentication("super", "")), call(2, tree.Sync)},
		"a long name":           {hello, encode(authentication("digest", strings.Repeat("n", 5000)+":x"))},
		"a large packet":        {hello, setData(1, 100_000)[:100]},
		"endless logins":        {hello, slices.Repeat(digest, 100)},
		"a replayed login":      {hello, encode(saslStep("")), encode(saslStep(guess)), call(2, tree.Sync)},
		"a write during SASL":   {hello, encode(saslStep("")), setData(2, 1)},
		"an internal operation": {hello, call(1, tree.CreateSession)},
	} {
		s.misbehave(packets...)
		wantEqual(t, "zxid after "+name, s.zxid(), before)
	}

	created := ann.ask(tree.Operation{Op: tree.CreateStat, Path: "/e", Flags: tree.Ephemeral, ACL: tree.OpenACL()})
	wantEqual(t, "owner of an ephemeral znode", created.Stat.EphemeralOwner, welcome.Session)
	again, resumed := s.connect(service.ConnectRequest{Timeout: 20_000, Session: welcome.Session, Password: welcome.Password})
	wantEqual(t, "resumed session", resumed.Session, welcome.Session)
	wantEqual(t, "code after the second login", again.logIn("ann").ask(getData("/e")).Code, tree.OK)
}

// Java's client sends its digest logins before those by SASL.
func TestEarlierLoginsCountAfterTheRequiredOne(t *testing.T) {
	c := newService(t, requiringSASL(zkport.Limits{})).session()
	wantEqual(t, "code of addauth", c.ask(authentication("digest", "kim:pw")).Code, tree.OK)
	wantEqual(t, "identities", len(c.logIn("ann").ask(tree.Operation{Op: tree.WhoAmI}).Identities), 3)
}

func TestOversizedCredentialsStayOutOfTheLog(t *testing.T) {
	s := newService(t, zkport.Config{Words: []string{"*"}})
	s.awaitService()
	s.misbehave(resumption(5555, strings.Repeat("p", 17)))
	wantEqual(t, "zxid after a long password", s.zxid(), 0)

	fake := newFixture(t, zkport.Config{})
	c, _ := fake.connect(service.ConnectRequest{})
	c.ask(authentication("digest", strings.Repeat("n", 5000)+":x"))
	wantEqual(t, "identities that reach the node", len(fake.node.calls[0].Operation.Identities), 0)
}

func TestUnauthenticatedClientsMakeRoom(t *testing.T) {
	for _, limits := range []zkport.Limits{{Connections: 2, PerAddress: -1}, {PerAddress: 3}} {
		s := newService(t, requiringSASL(limits))
		s.awaitService()
		ann, _ := s.connect(service.ConnectRequest{Timeout: 20_000})
		ann.logIn("ann")
		for range 2 * zkport.SpareConnections {
			s.connect(service.ConnectRequest{Timeout: 20_000})
		}
		bob, _ := s.connect(service.ConnectRequest{Timeout: 20_000})
		wantEqual(t, "code for a new client", bob.logIn("bob").ask(getData("/")).Code, tree.OK)
		wantEqual(t, "code for an old client", ann.ask(getData("/")).Code, tree.OK)
	}
}

func TestStalledHandshakesMakeRoomAtTheirAddress(t *testing.T) {
	s := newFixture(t, zkport.Config{TLS: &tls.Config{ClientAuth: tls.RequireAndVerifyClientCert}, Limits: zkport.Limits{PerAddress: 1}})
	caller := s.pipe()
	s.pipe()
	caller.ends()
}

func TestLoginHasADeadline(t *testing.T) {
	runInVirtualTime(t, zkport.Config{RequireAuth: []string{"digest"}}, func(t *testing.T, s *fixture) {
		slow, quick := s.unbuffered(time.Hour), s.unbuffered(time.Hour)
		advance(9 * time.Second)
		slow.ask(authentication("ip", ""))
		quick.ask(authentication("digest", "ann:pw"))
		advance(2 * time.Second)
		slow.ends()
		s.wantIdle(1)
	})
}

func TestUnauthenticatedClientsAreSummarizedInTheAuditLog(t *testing.T) {
	var audit journal
	runInVirtualTime(t, zkport.Config{Audit: &audit, RequireAuth: []string{"digest"}}, func(t *testing.T, s *fixture) {
		for range 50 {
			s.port.AuditAdmin("x", "::2", "backup", "refused")
			s.misbehave(connectRequest(), call(1, tree.Delete))
		}
		s.port.AuditAdmin("ops", "::2", "backup", "failure")
		advance(2 * time.Minute)
		wantEqual(t, "lines of unauthenticated clients", audit.count("user=x\t")+audit.count("operation=delete"), 30)
		wantEqual(t, "lines of operators", audit.count("user=ops\t"), 1)
		wantEqual(t, "summaries", audit.count("operation=omitted\tcount=70\t"), 1)
	})
}

func TestClientTextIsNoStructure(t *testing.T) {
	var audit journal
	s := newService(t, zkport.Config{Words: []string{"*"}, Audit: &audit, SASL: zkport.SASL{Passwords: passwords}})
	c := s.session()
	for _, name := range []string{"ann", "10.0.0.1", "x,bob\tip=1\u2028"} {
		c.ask(authentication("digest", name+":pw"))
	}
	c.ask(tree.Operation{Op: tree.Delete, Path: strings.Repeat("/p", 5000)})
	wantEqual(t, "claimed names", audit.count("\tuser=digest:ann,digest:10.0.0.1,x%2Cbob%09ip%3D1%E2%80%A8\t"), 1)
	wantEqual(t, "shortened paths", audit.count("znode="+strings.Repeat("/p", 128)+"%...\t"), 1)

	watches := service.WatchRequest{Exist: []string{"/a\n\t0x99"}}
	c.write(jute.AppendRequest(nil, &service.Request{Operation: tree.Operation{Op: service.SetWatches}, WatchRequest: watches}))
	c.answer(service.SetWatches)
	for _, word := range []string{"wchp", "wchc"} {
		if got := s.word(word); strings.Contains(got, "\n\t0x99") {
			t.Errorf("%s returns %q", word, got)
		}
	}
}

// FuzzUnauthenticated: whatever a client without a password sends, the log does not move, and others get in.
func FuzzUnauthenticated(f *testing.F) {
	response, _, _ := digestmd5.Respond(digestmd5.Challenge("nonce"), "ann", "guess", "cnonce")
	f.Add(connectRequest(), encode(saslStep("")), encode(saslStep(response)))
	f.Add(connectRequest(), encode(authentication("digest", "ann:pw")), heartbeat())
	f.Add(resumption(1, "password"), encode(saslStep("")), setData(1, 1))
	f.Fuzz(func(t *testing.T, hello, first, second []byte) {
		s := newService(t, requiringSASL(zkport.Limits{}))
		s.session() // The service has begun.
		var packets [][]byte
		for _, packet := range [][]byte{hello, first, second, call(3, tree.CloseSession)} {
			packet = packet[min(4, len(packet)):] // The length is right, or little would be read.
			packets = append(packets, binary.BigEndian.AppendUint32(nil, uint32(len(packet))), packet)
		}
		s.misbehave(packets...)
		wantEqual(t, "zxid", s.zxid(), 0)
		wantEqual(t, "code for a client", s.session().logIn("ann").ask(getData("/")).Code, tree.OK)
	})
}
