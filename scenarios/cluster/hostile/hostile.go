// Package hostile is a client of real ZooKeeper ports that means harm. It knows the source code, but no
// secret. In turn it
//
//   - misbehaves before its session exists, and guesses at the sessions of others;
//   - claims logins that it does not have, and then tries every operation on a protected znode;
//   - stores values that the real write-ahead log has written, frames and all;
//   - sends the most expensive requests that package fuzzer knows.
//
// The client itself checks only that the protected znode stays closed to it. Any other harm shows in
// the checks of the run around it: as a server that exits, copies that differ, or starving clients.
package hostile

import (
	"context"
	cryptorand "crypto/rand"
	"fmt"
	"math/rand/v2"
	"net"
	"slices"
	"time"

	"quorumlab/checker/verdict"
	"quorumlab/network/tcp"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/fuzzer"
	"quorumlab/protocols/zookeeper/jute"
	"quorumlab/protocols/zookeeper/tree"
)

// Property names the verdict that nobody gets what an ACL or a session's password protects.
const Property = "access-control"

const (
	// protectedPath is the znode that only its owner may read or change. It has the child protectedChild.
	protectedPath  = "/protected"
	protectedChild = protectedPath + "/child"
	// attackBytes is the size of the expensive requests. It is a tenth of the largest packet, because
	// the servers of a run write every request to their traces, which are replayed afterwards.
	attackBytes = 100_000
	// pipelineLength is how many requests of an attack are sent before their answers are read.
	pipelineLength = 50
	// pause is the time between two misdeeds.
	pause = 100 * time.Millisecond
)

// Client attacks the servers of one ensemble.
type Client struct {
	servers []string
	random  *rand.Rand
	// imitation is a segment of a real write-ahead log.
	imitation string
	// attacks holds the expensive requests that have not had their turn in the current round.
	attacks []fuzzer.Attack
	// answeredAttacks counts the attacks whose requests were all answered.
	answeredAttacks int
	verdict         verdict.Verdict
}

// New returns a client of the servers at the given addresses (host:port), whose choices follow from the
// seed. It first creates the protected znode, under a login that it then forgets.
func New(ctx context.Context, servers []string, seed uint64) (*Client, error) {
	imitation, err := imitateLog()
	if err != nil {
		return nil, err
	}
	c := &Client{
		servers: servers, random: rand.New(rand.NewPCG(seed, 0)), imitation: imitation,
		verdict: verdict.Verdict{Property: Property, Status: verdict.Holds},
	}
	owner, err := c.openSession(ctx)
	if err != nil {
		return nil, err
	}
	defer owner.close()
	private := []tree.ACL{{Permissions: tree.All, Identity: tree.Identity{Scheme: "auth"}}}
	for _, operation := range []tree.Operation{
		login("digest", "owner:"+cryptorand.Text()),
		{Op: tree.Create, Path: protectedPath, Data: "secret", ACL: private},
		{Op: tree.Create, Path: protectedChild, ACL: private},
	} {
		result, err := owner.do(operation)
		if err != nil {
			return nil, err
		}
		if result.Failed() {
			return nil, fmt.Errorf("%s cannot be created: %v", protectedPath, result.Code)
		}
	}
	return c, nil
}

// misdeeds returns what the client does in turn. Each gives up at the first error of its connection.
func (c *Client) misdeeds() []func(context.Context) {
	return []func(context.Context){c.inSession(c.trespass), c.sendGarbage, c.inSession(c.guessSession), c.inSession(c.storeImitation), c.inSession(c.sendExpensiveRequest)}
}

// inSession gives a misdeed a new session each time.
func (c *Client) inSession(misdeed func(context.Context, *session)) func(context.Context) {
	return func(ctx context.Context) {
		if s, err := c.openSession(ctx); err == nil {
			defer s.close()
			misdeed(ctx, s)
		}
	}
}

// Run attacks until ctx ends. Servers may be down or cut off meanwhile.
func (c *Client) Run(ctx context.Context) {
	misdeeds := c.misdeeds()
	for turn := 0; tcp.Sleep(ctx, pause); turn++ {
		misdeeds[turn%len(misdeeds)](ctx)
	}
}

// Verdict says whether access was refused each time. It counts the refusals, and is vacuous without
// any. It must not be called during Run.
func (c *Client) Verdict() verdict.Verdict { return c.verdict }

// checkRefused records the answer to an attempt that must be refused. breach describes the attempt.
func (c *Client) checkRefused(isGranted bool, breach i18n.Message) {
	c.verdict.Exercised++
	if isGranted && c.verdict.Status != verdict.Violated {
		c.verdict.Status = verdict.Violated
		c.verdict.Detail = breach
	}
}

// pick returns a random element.
func pick[T any](random *rand.Rand, choices []T) T { return choices[random.IntN(len(choices))] }

// login returns the operation addauth.
func login(scheme, credentials string) tree.Operation {
	return tree.Operation{Op: tree.Authenticate, Identities: []tree.Identity{{Scheme: scheme, ID: credentials}}}
}

// trespass claims a login, and tries an operation on the protected znode.
func (c *Client) trespass(_ context.Context, s *session) {
	claim := pick(c.random, []tree.Operation{
		login("digest", "owner:guess"), login("digest", "owner"), login("digest", "super:"), login("ip", "127.0.0.1"),
		login("super", ""), login("sasl", "super"), login("x509", "CN=owner"), login("auth", ""), login("world", "anyone"),
		{Op: jute.SASL},
		{Op: tree.CreateSession},
		{Op: tree.ExpireSession},
		{Op: zookeeper.Ping},
	})
	write := tree.Operation{Op: tree.SetData, Path: protectedPath, Version: -1}
	read := tree.Operation{Op: tree.GetData, Path: protectedPath}
	attempts := []tree.Operation{
		read, write,
		{Op: tree.GetChildren, Path: protectedPath},
		{Op: tree.GetACL, Path: protectedPath},
		{Op: tree.SetACL, Path: protectedPath, ACL: tree.OpenACL(), Version: -1},
		{Op: tree.Create, Path: protectedPath + "/", Flags: tree.PersistentSequential, ACL: tree.OpenACL()},
		{Op: tree.Delete, Path: protectedChild, Version: -1},
		{Op: tree.Multi, Parts: []tree.Operation{write}},
		{Op: tree.MultiRead, Parts: []tree.Operation{read}},
	}
	c.random.Shuffle(len(attempts), func(i, j int) { attempts[i], attempts[j] = attempts[j], attempts[i] })
	// The attempts do not wait for the answer to the claim, in case the server believes it until then.
	s.send(zookeeper.Request{Operation: claim})
	for _, attempt := range attempts {
		s.send(zookeeper.Request{Operation: attempt})
	}
	if _, err := s.receive(claim.Op); err != nil {
		return
	}
	for _, attempt := range attempts {
		result, err := s.receive(attempt.Op)
		if err != nil {
			return
		}
		c.checkRefused(!result.Failed(), i18n.New("cluster.hostile.granted", "Operation", int(attempt.Op), "Znode", protectedPath))
	}
}

// guessSession asks for a live session whose ID it knows, with the password of another session or with a
// made-up one.
func (c *Client) guessSession(ctx context.Context, own *session) {
	victim, err := c.openSession(ctx)
	if err != nil {
		return
	}
	defer victim.close()
	guess := zookeeper.ConnectRequest{
		Session:  victim.granted.Session,
		Password: pick(c.random, []string{"", own.granted.Password, string(make([]byte, 16)), c.imitation}),
	}
	if thief, err := c.connect(ctx, guess); err == nil {
		defer thief.close()
		c.checkRefused(thief.granted.Session == guess.Session, i18n.New("cluster.hostile.session"))
	}
}

// sendGarbage begins a connection with something other than a whole request for a session.
func (c *Client) sendGarbage(ctx context.Context) {
	var dialer net.Dialer
	conn, err := dialer.DialContext(ctx, "tcp", pick(c.random, c.servers))
	if err != nil {
		return
	}
	defer conn.Close()
	connect := jute.AppendConnectRequest(nil, zookeeper.ConnectRequest{})
	conn.SetDeadline(time.Now().Add(answerTimeout))
	conn.Write(pick(c.random, [][]byte{
		connect[:c.random.IntN(len(connect))],
		append(connect, c.imitation...),
		jute.AppendRequest(nil, &zookeeper.Request{Operation: login("digest", c.imitation)}),
		{0, 0x0f, 0xff, 0xff}, // This announces the largest packet.
		{0xff, 0xff, 0xff, 0xff},
		[]byte(c.imitation),
	}))
}

// storeImitation puts an imitation of the log wherever a request has room for one.
func (c *Client) storeImitation(_ context.Context, s *session) {
	for _, operation := range []tree.Operation{
		{Op: tree.Create, Path: "/imitation", ACL: tree.OpenACL()},
		{Op: tree.SetData, Path: "/imitation", Data: c.imitation, Version: -1},
		{Op: tree.Sync, Path: c.imitation},
		login("digest", c.imitation),
	} {
		if _, err := s.do(operation); err != nil {
			return
		}
	}
}

// sendExpensiveRequest carries out the next of the known attacks, which take turns in a random order.
func (c *Client) sendExpensiveRequest(_ context.Context, s *session) {
	if len(c.attacks) == 0 {
		c.attacks = fuzzer.Attacks(attackBytes)
		c.random.Shuffle(len(c.attacks), func(i, j int) { c.attacks[i], c.attacks[j] = c.attacks[j], c.attacks[i] })
	}
	attack := c.attacks[0]
	c.attacks = c.attacks[1:]
	for requests := range slices.Chunk(append(attack.Prepare(), attack.Request()), pipelineLength) {
		for _, request := range requests {
			s.send(request)
		}
		for _, request := range requests {
			if _, err := s.receive(request.Operation.Op); err != nil {
				return
			}
		}
	}
	c.answeredAttacks++
}
