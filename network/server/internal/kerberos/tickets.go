package kerberos

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/jcmturner/gokrb5/v8/client"
	"github.com/jcmturner/gokrb5/v8/krberror"
	"github.com/jcmturner/gokrb5/v8/messages"
	"github.com/jcmturner/gokrb5/v8/types"

	"quorumlab/network/tcp"
)

// An Initiator logs in at services. It renews their tickets at half their lifetime, so that it has valid ones when
// the KDC is down. It is safe for concurrent use.
type Initiator struct {
	// ctx ends the renewals.
	ctx   context.Context
	self  Principal
	fetch func(service Principal) (ticket, error)

	mu      sync.Mutex
	tickets map[Principal]*keptTicket
}

// ticket is a ticket for a service, with what the KDC has told of it.
type ticket struct {
	messages.Ticket
	sessionKey types.EncryptionKey
	end        time.Time
}

type keptTicket struct {
	ticket
	// err is the result of the last fetch, and hasFetched is closed after the first.
	err        error
	hasFetched chan struct{}
	// doubts gets a value after a failed login, because the service may have got a new key.
	doubts chan struct{}
}

// The pause after a fetch doubles with each failure. A KDC may lock an account that it has refused too often.
const (
	pauseMin        = time.Second
	pauseMax        = 15 * time.Second
	refusedPauseMax = 5 * time.Minute
)

// NewInitiator returns an Initiator that gets its tickets from the KDCs of a configuration, until ctx is canceled.
func NewInitiator(ctx context.Context, credentials Credentials, config Config) *Initiator {
	fetch := func(service Principal) (ticket, error) { return fetchTicket(credentials, config, service) }
	return &Initiator{ctx: ctx, self: credentials.Principal, fetch: fetch, tickets: map[Principal]*keptTicket{}}
}

// fetchTicket logs in at the KDC, and asks it for a ticket. The service must be in the client's realm.
func fetchTicket(credentials Credentials, c Config, service Principal) (_ ticket, err error) {
	defer catchPanic(&err)
	keys, keysErr := credentials.readKeys()
	config, err := c.parse()
	if err = errors.Join(keysErr, err); err != nil {
		return ticket{}, err
	}
	self := credentials.Principal
	config.LibDefaults.DefaultTktEnctypeIDs, config.LibDefaults.DefaultTGSEnctypeIDs = typesOf(keys, self), aesTypes
	// Active Directory does not negotiate FAST.
	kdc := client.NewWithKeytab(self.name().PrincipalNameString(), self.Realm, keys, config, client.DisablePAFXFAST(true))
	defer kdc.Destroy()
	request, err := messages.NewASReqForTGT(self.Realm, config, self.name())
	if err != nil {
		return ticket{}, err
	}
	granting, err := kdc.ASExchange(self.Realm, request, 0)
	if err != nil {
		return ticket{}, err
	}
	_, reply, err := kdc.TGSREQGenerateAndExchange(service.name(), self.Realm, granting.Ticket, granting.DecryptedEncPart.Key, false)
	if err != nil {
		return ticket{}, errors.New(err.Error()) // This refusal locks no account, so it must not count as one that may.
	}
	return ticket{reply.Ticket, reply.DecryptedEncPart.Key, reply.DecryptedEncPart.EndTime}, nil
}

// Prepare returns the initiator's side of one login at a service. Only the first calls wait for the KDC, at most until ctx ends.
func (i *Initiator) Prepare(ctx context.Context, service Principal) (*Attempt, error) {
	i.mu.Lock()
	kept := i.tickets[service]
	if kept == nil {
		kept = &keptTicket{hasFetched: make(chan struct{}), doubts: make(chan struct{}, 1)}
		i.tickets[service] = kept
		go i.keepRenewed(service, kept)
	}
	i.mu.Unlock()
	select {
	case <-kept.hasFetched:
	case <-ctx.Done():
	}
	i.mu.Lock()
	defer i.mu.Unlock()
	if time.Now().After(kept.end) {
		return nil, errors.Join(fmt.Errorf("the KDC has given no valid ticket for %s", service), kept.err)
	}
	return &Attempt{i.self, service, kept.ticket, kept.doubts}, nil
}

func (i *Initiator) keepRenewed(service Principal, kept *keptTicket) {
	announce := sync.OnceFunc(func() { close(kept.hasFetched) })
	for pause := pauseMin; i.ctx.Err() == nil; {
		fresh, err := i.fetch(service)
		i.mu.Lock()
		if kept.err = err; err == nil {
			kept.ticket = fresh
		}
		i.mu.Unlock()
		announce()
		if err == nil {
			pause = pauseMin
			i.awaitRenewal(max(pauseMin, time.Until(fresh.end)/2), kept.doubts)
			continue
		}
		if cause, _ := errors.AsType[krberror.Krberror](err); cause.RootCause != krberror.KDCError {
			pause = min(pause, pauseMax)
		}
		tcp.Sleep(i.ctx, pause)
		pause = min(2*pause, refusedPauseMax)
	}
}

// awaitRenewal waits for the given time. After a doubt it returns earlier, but not before pauseMax.
func (i *Initiator) awaitRenewal(wait time.Duration, doubts <-chan struct{}) {
	due := time.After(wait)
	tcp.Sleep(i.ctx, min(wait, pauseMax))
	select {
	case <-due:
	case <-doubts:
	case <-i.ctx.Done():
	}
}
