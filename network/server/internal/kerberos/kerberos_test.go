package kerberos

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jcmturner/gokrb5/v8/iana/etypeID"
	"github.com/jcmturner/gokrb5/v8/keytab"
	"github.com/jcmturner/gokrb5/v8/krberror"
	"github.com/jcmturner/gokrb5/v8/messages"
	"github.com/jcmturner/gokrb5/v8/types"
)

// These tests issue their tickets themselves. .ci/kerberos has a real KDC, and Java's implementation at the other end.

var (
	service = Principal{"zookeeper", "zk1", "R"}
	ann     = Principal{"ann", "", "R"}
)

// grant describes a ticket.
type grant struct {
	client, service Principal
	password        string
	keyType         int32
	lifetime        time.Duration
}

var validGrant = grant{ann, service, "right", etypeID.AES128_CTS_HMAC_SHA1_96, time.Hour}

func keysOf(t testing.TB, g grant) *keytab.Keytab {
	keys := keytab.New()
	if err := keys.AddEntry(g.service.name().PrincipalNameString(), g.service.Realm, g.password, time.Now(), 1, g.keyType); err != nil {
		t.Fatal(err)
	}
	return keys
}

// serviceCredentials writes the keytab of service, which also has the key of another, and a weak one.
func serviceCredentials(t testing.TB) Credentials {
	keys, other, weak := keysOf(t, validGrant), validGrant, validGrant
	other.service.Primary, weak.keyType = "HTTP", etypeID.RC4_HMAC
	keys.Entries = append(append(keys.Entries, keysOf(t, other).Entries...), keysOf(t, weak).Entries...)
	content, _ := keys.Marshal()
	c := Credentials{service, filepath.Join(t.TempDir(), "keytab")}
	if err := errors.Join(os.WriteFile(c.Keytab, content, 0o600), c.Check()); err != nil {
		t.Fatal(err)
	}
	return c
}

// attempt returns a login with the given ticket, whose authenticator has the name self.
func attempt(t testing.TB, g grant, self Principal) *Attempt {
	now := time.Now().UTC()
	issued, key, err := messages.NewTicket(g.client.name(), g.client.Realm, g.service.name(), g.service.Realm, types.NewKrbFlags(), keysOf(t, g), g.keyType, 1,
		now, now, now.Add(g.lifetime), now)
	if err != nil {
		t.Fatal(err)
	}
	return &Attempt{self: self, service: service, ticket: ticket{Ticket: issued, sessionKey: key}}
}

// logIn runs both sides, and returns the initiator's tokens too.
func logIn(a *Attempt, c Credentials) (login *Login, tokens []string, err error) {
	acceptor := &Acceptor{Credentials: c}
	exchange := func(token string) (reply string, err error) {
		tokens = append(tokens, token)
		reply, login, err = acceptor.Step(token)
		return reply, err
	}
	last, err := a.LogIn("purpose", exchange)
	if err == nil {
		_, err = exchange(last)
	}
	return login, tokens, err
}

func TestOnlyValidTicketsLogIn(t *testing.T) {
	c := serviceCredentials(t)
	for want, change := range map[string]func(*grant){
		"":                       func(*grant) {},
		"decrypting":             func(g *grant) { g.password = "guess" },
		"expired":                func(g *grant) { g.lifetime = -time.Hour },
		"this service is":        func(g *grant) { g.service.Primary = "HTTP" },
		"only AES":               func(g *grant) { g.keyType = etypeID.RC4_HMAC },
		"anonymous":              func(g *grant) { g.client = Principal{"WELLKNOWN", "ANONYMOUS", "R"} },
		"has a slash":            func(g *grant) { g.client.Primary = "hbase/master" },
		"is not a principal suc": func(g *grant) { g.client.Primary = "super@R" },
	} {
		g := validGrant
		change(&g)
		login, _, err := logIn(attempt(t, g, g.client), c)
		if want == "" && (err != nil || *login != Login{ann, "purpose"}) || want != "" && (login != nil || !strings.Contains(err.Error(), want)) {
			t.Errorf("%+v: %+v, %v; want %q", g, login, err, want)
		}
	}
}

func TestClientCannotChooseItsRealm(t *testing.T) {
	g := validGrant
	g.client.Realm = "FOREIGN"
	if login, _, err := logIn(attempt(t, g, ann), serviceCredentials(t)); err != nil || login.Client != g.client {
		t.Errorf("%+v, %v", login, err)
	}
}

func TestRecordedLoginIsUselessToBothEnds(t *testing.T) {
	c := serviceCredentials(t)
	a := attempt(t, validGrant, ann)
	_, tokens, err := logIn(a, c)
	if err != nil {
		t.Fatal(err)
	}
	acceptor := &Acceptor{Credentials: c}
	var replies []string
	for _, token := range tokens {
		reply, login, _ := acceptor.Step(token)
		if replies = append(replies, reply); login != nil {
			t.Error("a replay has logged in")
		}
	}
	if _, err := a.LogIn("", func(string) (reply string, _ error) {
		reply, replies = replies[0], replies[1:]
		return reply, nil
	}); err == nil {
		t.Error("a replay has passed for the service")
	}
}

func TestOneSidedLoginNeedsASubkey(t *testing.T) {
	a := attempt(t, validGrant, ann)
	authenticator, _ := types.NewAuthenticator(ann.Realm, ann.name())
	request, _ := messages.NewAPReq(a.ticket.Ticket, a.ticket.sessionKey, authenticator)
	message, _ := request.Marshal()
	acceptor := &Acceptor{Credentials: serviceCredentials(t), CheckReplay: func(Authenticator) error { return nil }}
	if offer, _, err := acceptor.Step(frame(requestPrefix, message)); offer != "" || !strings.Contains(fmt.Sprint(err), "subkey") {
		t.Errorf("the answer is %q, %v", offer, err)
	}
}

func TestOneSidedLoginIsAcceptedOnce(t *testing.T) {
	c, a := serviceCredentials(t), attempt(t, validGrant, ann)
	authenticator, _ := types.NewAuthenticator(ann.Realm, ann.name())
	authenticator.GenerateSeqNumberAndSubKey(a.ticket.sessionKey.KeyType, len(a.ticket.sessionKey.KeyValue))
	request, _ := messages.NewAPReq(a.ticket.Ticket, a.ticket.sessionKey, authenticator)
	message, _ := request.Marshal()
	consent, _ := wrap(noSecurityLayer, 0, authenticator.SeqNumber, authenticator.SubKey)
	seen := map[Authenticator]bool{}
	once := func(a Authenticator) error {
		if seen[a] {
			return errors.New("a replay")
		}
		seen[a] = true
		return nil
	}
	for i, check := range []func(Authenticator) error{nil, once, once} {
		acceptor := &Acceptor{Credentials: c, CheckReplay: check}
		offer, login, err := acceptor.Step(frame(requestPrefix, message))
		if err == nil {
			_, login, err = acceptor.Step(consent)
		}
		if (login != nil) != (i == 1) || (offer != "") != (i == 1) {
			t.Errorf("attempt %d: %q, %+v, %v", i, offer, login, err)
		}
	}
}

func TestTicketOutlastsAnOutageOfTheKDC(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start := time.Now()
		i := &Initiator{ctx: t.Context(), tickets: map[Principal]*keptTicket{}, fetch: func(Principal) (ticket, error) {
			if since := time.Since(start); since > 5*time.Hour+time.Minute && since < 7*time.Hour {
				return ticket{}, errors.New("down")
			}
			return ticket{end: time.Now().Add(time.Hour)}, nil
		}}
		for _, step := range []struct {
			at        time.Duration
			hasTicket bool
		}{{0, true}, {5*time.Hour + 50*time.Minute, true}, {6*time.Hour + 10*time.Minute, false}, {7*time.Hour + time.Minute, true}} {
			<-time.After(time.Until(start.Add(step.at)))
			if _, err := i.Prepare(t.Context(), service); (err == nil) != step.hasTicket {
				t.Errorf("%+v: %v", step, err)
			}
		}
	})
}

func TestRefusalsOfTheKDCAreNotRepeatedQuickly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var fetches atomic.Int64
		i := &Initiator{ctx: t.Context(), tickets: map[Principal]*keptTicket{}, fetch: func(Principal) (ticket, error) {
			fetches.Add(1)
			return ticket{}, krberror.New(krberror.KDCError, "wrong key")
		}}
		for range 600 {
			i.Prepare(t.Context(), service)
			<-time.After(time.Second)
		}
		if fetches.Load() > 10 {
			t.Errorf("%d attempts in ten minutes", fetches.Load())
		}
	})
}

func TestNewestKeyServesForAnyNumber(t *testing.T) {
	keys, written := keytab.New(), time.Now()
	for i, password := range []string{"former", validGrant.password} {
		keys.AddEntry("zookeeper/zk1", "R", password, written, uint8(5+i), validGrant.keyType)
	}
	content, _ := keys.Marshal()
	c := serviceCredentials(t)
	os.WriteFile(c.Keytab, content, 0o600) // The login fails if this does.
	if _, _, err := logIn(attempt(t, validGrant, ann), c); err != nil {
		t.Error(err)
	}
}

func TestConfigOfRedHat(t *testing.T) {
	c, err := ParseConfig("includedir /etc/krb5.conf.d/\n[libdefaults]\n dns_canonicalize_hostname = fallback\n default_realm = R\n[realms]\n R = {\n auth_to_local_names = {\n a = b\n }\n kdc = k\n }\n")
	if err != nil || c.DefaultRealm != "R" {
		t.Fatalf("%+v, %v", c, err)
	}
	if parsed, _ := c.parse(); len(parsed.Realms) != 1 || len(parsed.Realms[0].KDC) != 1 || !parsed.LibDefaults.DNSLookupKDC {
		t.Errorf("%+v", parsed)
	}
}

func TestNames(t *testing.T) {
	const stripsRealm = `RULE:[1:$1@$0](.*@AD)s/@.*// RULE:[2:$1-$2](nn-.*)s/(n+)-.*/$1x/ DEFAULT`
	for _, c := range []struct {
		rules                     string
		removesHost, removesRealm bool
		principal, want           string
	}{
		{"DEFAULT", false, false, "hbase/h@R", "hbase/h@R"},
		{"DEFAULT", true, false, "hbase/h@R", "hbase@R"},
		{"DEFAULT", true, true, "hbase/h@R", "hbase"},
		{"DEFAULT", true, true, "hbase/h@AD", "hbase/h@AD"},
		{stripsRealm, true, true, "ann@AD", "ann"},
		{stripsRealm, true, true, "ann@AD2", "ann@AD2"},
		{stripsRealm, false, true, "nn/h@R", "nnx/h"},
		{"RULE:[1:$1@$0] DEFAULT", true, true, "ann@R", "ann@R"},
	} {
		rules, rulesErr := ParseRules(c.rules)
		principal, err := ParsePrincipal(c.principal, "")
		if got := (&Naming{rules, "R", c.removesHost, c.removesRealm}).Name(principal); got != c.want || rulesErr != nil || err != nil {
			t.Errorf("%+v: %q, %v, %v", c, got, rulesErr, err)
		}
	}
	for _, text := range []string{"default", "RULE:[1:$2]", "RULE:[1:$1]([)", "RULE:[1:$1]s/a/b//L"} {
		if _, err := ParseRules(text); err == nil {
			t.Errorf("%s is accepted", text)
		}
	}
}

// Without the key of a login, no tokens complete one.
func FuzzAcceptor(f *testing.F) {
	c := serviceCredentials(f)
	_, tokens, _ := logIn(attempt(f, validGrant, ann), c)
	f.Add(tokens[0], tokens[2])
	f.Fuzz(func(t *testing.T, first, last string) {
		acceptor := &Acceptor{Credentials: c, CheckReplay: func(Authenticator) error { return nil }}
		for _, token := range []string{first, "", last} {
			if _, login, err := acceptor.Step(token); login != nil {
				t.Fatalf("%+v", login)
			} else if err != nil {
				return
			}
		}
	})
}
