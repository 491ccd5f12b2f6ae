package admin

import (
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"math"
	random "math/rand/v2"
	"strconv"
	"strings"

	"quorumlab/network/tcp"
	"quorumlab/protocols"
	"quorumlab/protocols/kv"
)

// The replicas remember the last request of each client by the client's number. If clients
// could choose numbers, one could impersonate another, or cause all others to be forgotten.
// So the cluster issues the numbers, each with a proof that only its nodes can make.

// The service's own keys: the number of the last session, and what the nodes make proofs with.
const (
	sessionKey = "\x00client"
	secretKey  = "\x00secret"
)

// internal reports whether a key is one of the service's own, which no user sees.
func internal(key string) bool { return key != "" && key[0] == 0 }

// Session is the answer to POST /v1/session.
type Session struct {
	Session string `json:"session"`
}

func (d *Door) session(r *request) (any, error) {
	if d.config.Bare {
		return nil, d.unsupported("sessions")
	}
	client, err := d.open(r)
	if err != nil {
		return nil, err
	}
	session, err := d.prove(r, client)
	return Session{session}, err
}

// open gives a client a fresh number, by incrementing a key. If the outcome of that is
// unknown, a number is skipped, which is harmless.
func (d *Door) open(r *request) (protocols.ClientID, error) {
	if d.trees() { // the few who tend the cluster have all numbers to themselves
		return 1 + protocols.ClientID(random.Uint32N(math.MaxUint32)), nil
	}
	got, err := d.ask(r, "session", 0, d.request.Add(1), kv.Command{Op: kv.Add, Key: sessionKey, Value: "1"})
	if err != nil {
		return 0, err
	}
	before := int64(0)
	if result := got.(kv.Result); result.Found {
		if before, err = strconv.ParseInt(result.Value, 10, 64); err != nil {
			return 0, fmt.Errorf("the number of sessions is %q", result.Value)
		}
	}
	if before >= math.MaxUint32 {
		return 0, &Fault{Kind: protocols.Unsupported, Done: "no", Message: "all numbers of clients are used up"}
	}
	return protocols.ClientID(before + 1), nil
}

// prove returns a client's number with its proof. Where only operators have numbers, no proof is needed.
func (d *Door) prove(r *request, client protocols.ClientID) (string, error) {
	if d.trees() {
		return fmt.Sprint(client), nil
	}
	secret := d.secret.Load()
	if secret == nil {
		own := rand.Text()
		got, err := d.ask(r, "session", 0, d.request.Add(1), kv.Command{Op: kv.CAS, Key: secretKey, Value: own, Absent: true})
		if err != nil {
			return "", err
		}
		if result := got.(kv.Result); result.Found { // another node was first, or this one before
			own = result.Value
		}
		secret = &own
		d.secret.Store(secret)
	}
	proof := hmac.New(sha256.New, []byte(*secret))
	fmt.Fprint(proof, client)
	return fmt.Sprintf("%d-%x", client, proof.Sum(nil)[:16]), nil
}

// nameHeader names a request: SESSION/NUMBER. HTTP clients that know it retry automatically
// when a connection breaks.
const nameHeader = "Idempotency-Key"

// identity reads the name of a request. An unnamed request gets a unique name.
func (d *Door) identity(r *request) (protocols.ClientID, uint64, error) {
	name := r.Header.Get(nameHeader)
	if name == "" {
		return 0, d.request.Add(1), nil
	}
	if d.config.Bare {
		return 0, 0, d.unsupported("sessions, and so no " + nameHeader)
	}
	session, number, _ := strings.Cut(name, "/")
	text, _, _ := strings.Cut(session, "-")
	client, wrong := strconv.ParseUint(text, 10, 32)
	request, err := strconv.ParseUint(number, 10, 64)
	if wrong != nil || err != nil || client == 0 || request == 0 {
		return 0, 0, fmt.Errorf("the header %s is %q: use SESSION/NUMBER, with what POST /v1/session gives and a number from 1 that grows", nameHeader, name)
	}
	given, err := d.prove(r, protocols.ClientID(client))
	if err == nil && !hmac.Equal([]byte(given), []byte(session)) {
		err = fmt.Errorf("the header %s names a session that this cluster did not give: POST /v1/session gives one", nameHeader)
	}
	return protocols.ClientID(client), request, err
}

// insist asks the node until it gets an answer, retrying whenever the leader changes. The
// request may have gone to a former leader, whose answer will never come. The request must
// be safe to repeat.
func (d *Door) insist(ctx context.Context, node *tcp.Driver, client protocols.ClientID, request uint64, command protocols.Command) tcp.Answer {
	for asked, pause := 1, pauseMin; ; asked++ {
		attempt, cancel := context.WithCancel(ctx)
		stop := context.AfterFunc(d.view.now().reign, cancel)
		a := node.Request(attempt, client, request, command)
		stop()
		cancel()
		lost := errors.Is(a.Err, tcp.ErrUnknown)
		headless := a.Refusal == protocols.NoQuorum || a.Refusal == protocols.NotLeader || errors.Is(a.Err, tcp.ErrBusy)
		switch {
		case ctx.Err() != nil, !lost && asked == 1, a.Err == nil && a.Refusal == "":
			return a
		case lost:
		case !headless || !tcp.Rest(ctx, pause):
			return tcp.Answer{Err: tcp.ErrUnknown} // the first asking may have done it
		default:
			pause = min(2*pause, pauseMax)
		}
	}
}
