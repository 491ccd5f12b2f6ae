package zkport_test

import (
	"errors"
	"slices"
	"testing"
	"time"

	"quorumlab/network/server/internal/digestmd5"
	"quorumlab/network/server/internal/zkport"
	"quorumlab/network/server/zkclient"
	service "quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/jute"
	"quorumlab/protocols/zookeeper/tree"
)

var passwords = map[string]string{"ann": "ann's secret", "bob": "bob's secret", "super": "super's secret"}

func saslStep(token string) tree.Operation { return tree.Operation{Op: jute.SASL, Data: token} }

// respond asks for a challenge, and returns the response to it and the token that should follow.
func (c *client) respond(user, password string) (response, rspauth string) {
	c.t.Helper()
	response, rspauth, err := digestmd5.Respond(c.ask(saslStep("")).Data, user, password, "cnonce")
	if err != nil {
		c.t.Fatal(err)
	}
	return response, rspauth
}

// logIn logs a user in by SASL, which must succeed.
func (c *client) logIn(user string) *client {
	c.t.Helper()
	response, rspauth := c.respond(user, passwords[user])
	if got := c.ask(saslStep(response)); got.Code != tree.OK || got.Data != rspauth {
		c.t.Fatalf("the login of %s ends with the code %d and the token %q", user, got.Code, got.Data)
	}
	return c
}

func createFor(path, scheme, id string) tree.Operation {
	return tree.Operation{Op: tree.Create, Path: path, ACL: []tree.ACL{{Permissions: tree.All, Identity: tree.Identity{Scheme: scheme, ID: id}}}}
}

func getData(path string) tree.Operation { return tree.Operation{Op: tree.GetData, Path: path} }

func TestSASLUsersAndACLs(t *testing.T) {
	var audit journal
	s := newService(t, zkport.Config{Audit: &audit, SASL: zkport.SASL{Passwords: passwords, SuperUsers: []string{"bob"}}})
	ann := s.session().logIn("ann")
	for _, create := range []tree.Operation{createFor("/own", "auth", ""), createFor("/kim", "sasl", "kim"), createFor("/digest", "digest", "ann:hash")} {
		wantEqual(t, "code of creating "+create.Path, ann.ask(create).Code, tree.OK)
	}
	wantEqual(t, "audited changes by ann", audit.count("\tuser=ann\t"), 3)
	if got := ann.ask(tree.Operation{Op: tree.WhoAmI}).Identities; len(got) != 2 || got[1] != (tree.Identity{Scheme: "sasl", ID: "ann"}) {
		t.Errorf("whoAmI returns %v", got)
	}
	for user, want := range map[string][]string{"": nil, "ann": {"/own"}, "super": {"/own", "/kim"}, "bob": {"/own", "/kim", "/digest"}} {
		c := s.session()
		if user != "" {
			c.logIn(user)
		}
		got := slices.DeleteFunc([]string{"/own", "/kim", "/digest"}, func(path string) bool { return c.ask(getData(path)).Code != tree.OK })
		if !slices.Equal(got, want) {
			t.Errorf("%q can read %v, want %v", user, got, want)
		}
	}
}

func TestSASLLoginEndsWithItsConnection(t *testing.T) {
	s := newService(t, zkport.Config{Words: []string{"*"}, SASL: zkport.SASL{Passwords: passwords}})
	s.awaitService()
	first, welcome := s.connect(service.ConnectRequest{Timeout: 20_000})
	response, _ := first.respond("ann", passwords["ann"])
	first.ask(saslStep(response))
	first.ask(createFor("/own", "auth", ""))
	again := service.ConnectRequest{Timeout: 20_000, Session: welcome.Session, Password: welcome.Password}
	second, _ := s.connect(again)
	wantEqual(t, "code before the next login", second.ask(getData("/own")).Code, tree.NoAuth)
	second.ask(saslStep(""))
	wantEqual(t, "code of a replayed response", second.ask(saslStep(response)).Code, tree.AuthFailed)
	third, _ := s.connect(again)
	wantEqual(t, "code after the next login", third.logIn("ann").ask(getData("/own")).Code, tree.OK)
}

// Whoever takes the quorum port of a stopped server gets the logins of its peers.
func TestLoginOfAPeerCannotBePassedOnToTheClientPort(t *testing.T) {
	s := newService(t, zkport.Config{SASL: zkport.SASL{Passwords: passwords}})
	const javaNonce = "2/ABCDEFGHIJKLMNOPQRSTUVWXYZABCDEFGHIJKL"
	for cnonce, want := range map[string]tree.Code{digestmd5.PeerNonce("2"): tree.AuthFailed, javaNonce: tree.OK} {
		c := s.session()
		response, _, _ := digestmd5.Respond(c.ask(saslStep("")).Data, "ann", passwords["ann"], cnonce)
		wantEqual(t, "code for the nonce "+cnonce, c.ask(saslStep(response)).Code, want)
	}
}

func TestFailedSASLLogin(t *testing.T) {
	for name, test := range map[string]struct {
		allowsFailed bool
		required     []string
		want         tree.Code
	}{
		"by default": {false, nil, tree.AuthFailed}, "allowed": {true, nil, tree.OK}, "allowed but required": {true, []string{"sasl"}, tree.AuthRequired},
	} {
		t.Run(name, func(t *testing.T) {
			s := newService(t, zkport.Config{RequireAuth: test.required, SASL: zkport.SASL{Passwords: passwords, AllowFailedClients: test.allowsFailed}})
			c := s.session()
			challenge := c.ask(saslStep("")).Data
			var packets []byte
			for _, password := range []string{"guess", passwords["ann"]} {
				response, _, _ := digestmd5.Respond(challenge, "ann", password, "cnonce")
				packets = jute.AppendRequest(packets, &service.Request{Xid: 7, Operation: saslStep(response)})
			}
			c.write(packets)
			// The Java client notices a failure only by the null token.
			if got := c.answer(jute.SASL); got.Xid != 7 || got.Result.Code != test.want || !got.Result.NoData {
				t.Errorf("a wrong password gets %+v", got)
			}
			if test.want == tree.OK {
				wantEqual(t, "a second attempt fails", c.answer(jute.SASL).Result.NoData, true)
				wantEqual(t, "identities", len(c.ask(tree.Operation{Op: tree.WhoAmI}).Identities), 1)
				return
			}
			c.ends()
			wantEqual(t, "dropped clients", s.drops()["auth_failed"], 1)
		})
	}
}

func TestSASLLoginThatCannotBegin(t *testing.T) {
	for token, users := range map[string]map[string]string{"": nil, "\x60\x82 a Kerberos ticket": passwords} {
		c := newService(t, zkport.Config{SASL: zkport.SASL{Passwords: users}}).session()
		wantEqual(t, "code", c.ask(saslStep(token)).Code, tree.AuthFailed)
		c.ends()
	}
}

func TestRequiredSASLLogin(t *testing.T) {
	s := newService(t, zkport.Config{RequireAuth: []string{"sasl"}, SASL: zkport.SASL{Passwords: passwords}})
	wantEqual(t, "code after a login", s.session().logIn("ann").ask(getData("/")).Code, tree.OK)
	for _, first := range []tree.Operation{saslStep(""), authentication("digest", "ann:"+passwords["ann"])} {
		c := s.session()
		c.ask(first)
		wantEqual(t, "code without a login", c.ask(getData("/")).Code, tree.AuthRequired)
		c.ends()
	}
	wantEqual(t, "code of a mere claim", s.session().ask(authentication("sasl", "ann")).Code, tree.AuthFailed)
}

func TestClientLogsInBySASL(t *testing.T) {
	rejected := zkclient.Error{Code: tree.AuthFailed}
	// With AllowFailedClients alone, only the missing rspauth shows the client that it has failed.
	for _, required := range [][]string{nil, {"sasl"}} {
		s := newService(t, zkport.Config{Words: []string{"*"}, RequireAuth: required, SASL: zkport.SASL{Passwords: passwords, AllowFailedClients: true}})
		s.awaitService()
		for password, want := range map[string]error{passwords["ann"]: nil, "guess": rejected} {
			client := zkclient.Connect(t.Context(), zkclient.Options{
				Servers: func() []string { return []string{s.address} }, SessionTimeout: 40 * time.Second, Access: zkclient.Access{Login: "ann:" + password, SASL: true},
			})
			got, err := client.Call(t.Context(), tree.Operation{Op: tree.WhoAmI})
			if !errors.Is(err, want) || err == nil && !slices.Equal(got.Identities[1:], []tree.Identity{{Scheme: "sasl", ID: "ann"}}) {
				t.Errorf("with the password %q: %v, %v", password, got.Identities, err)
			}
			client.Close()
		}
	}
}
