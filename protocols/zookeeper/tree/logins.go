package tree

import (
	"crypto/sha256"
	"encoding/binary"
	"math"

	"quorumlab/protocols"
	"quorumlab/protocols/support/pages"
)

// Whoever has recorded a one-sided Kerberos login can send it again, to any server with the same principal. So a server
// accepts one only after the ensemble has committed it to its replay cache (RFC 4120, section 3.2.3).
//
// The cache cannot keep every login. For each client it keeps the time of the latest that it has forgotten, and refuses
// all up to that time. So no wrong clock and no flood of logins admits a replay, and no client can lock out another.

// RecordLogin is the command that adds a login to the replay cache. Its result is a LoginVerdict. Executing it twice does no harm.
type RecordLogin struct {
	// Client is the principal that logs in.
	Client string
	// Time is the client's clock in the login's authenticator, in Unix seconds.
	Time uint64
	// Hash is a hash of the authenticator.
	Hash string
	// Nonce is a random text, which tells a copy of this command from a replay of the login.
	Nonce string
	// ValidFrom is the earliest Time that the proposing server accepts. Earlier logins may be forgotten.
	ValidFrom uint64
}

// LoginVerdict is the result of a RecordLogin.
type LoginVerdict uint8

// These are the verdicts on a login.
const (
	LoginAccepted LoginVerdict = iota + 1
	LoginReplayed              // Another connection has sent it.
	LoginTooOld                // A login of this client that was not older has been forgotten.
)

const (
	// loginsPerClientMax limits what the cache keeps of one client to about 3 MB.
	loginsPerClientMax = 50_000
	// forgottenAtOnceMax limits the cost of a RecordLogin.
	forgottenAtOnceMax = 8
	// clientKeyBytes is the length of a hashed principal, and numberBytes that of a time or a count.
	clientKeyBytes = 16
	numberBytes    = 8
)

// ReplayCache holds the recent logins of each client. Its zero value is empty.
type ReplayCache struct {
	// Entries maps a client's hashed principal to its loginSummary. It maps that key, followed by the Time and the Hash of a
	// login, to the login's Nonce.
	Entries pages.Map
	// Recorded counts the logins that have ever been added. They take no zxid, so only this tells two snapshots apart.
	Recorded uint64
	// Cursor is the key from which the next login looks for expired ones of other clients.
	Cursor string
}

// ReplayCachePart is one chunk of a ReplayCache in a split snapshot.
type ReplayCachePart struct {
	// Entries is a share of ReplayCache.Entries.
	Entries pages.Part
}

// loginSummary says how many logins of a client the cache has, and the latest time of those that it has forgotten.
type loginSummary struct{ count, forgottenUntil uint64 }

func (l *RecordLogin) keys() (client, login string) {
	hash := sha256.Sum256([]byte(l.Client))
	client = string(hash[:clientKeyBytes])
	return client, client + encodeNumber(l.Time) + l.Hash
}

func encodeNumber(n uint64) string { return string(binary.BigEndian.AppendUint64(nil, n)) }

func decodeNumber(text string) uint64 { return binary.BigEndian.Uint64([]byte(text[:numberBytes])) }

func (c *ReplayCache) summary(client string) loginSummary {
	packed, found := c.Entries.Get(client)
	if !found {
		return loginSummary{}
	}
	return loginSummary{count: decodeNumber(packed), forgottenUntil: decodeNumber(packed[numberBytes:])}
}

// Check returns the verdict that a RecordLogin would get now, and changes nothing.
func (c *ReplayCache) Check(l RecordLogin) LoginVerdict {
	client, login := l.keys()
	nonce, isKnown := c.Entries.Get(login)
	switch {
	case isKnown && nonce != l.Nonce:
		return LoginReplayed
	case !isKnown && l.Time <= c.summary(client).forgottenUntil:
		return LoginTooOld
	}
	return LoginAccepted
}

// record executes a RecordLogin.
func (c *ReplayCache) record(l RecordLogin) LoginVerdict {
	verdict := c.Check(l)
	client, login := l.keys()
	if _, isKnown := c.Entries.Get(login); isKnown || verdict != LoginAccepted {
		return verdict
	}
	c.Entries.Set(login, l.Nonce)
	c.Recorded++
	summary := c.summary(client)
	summary.count++
	c.forget(client, summary, l.ValidFrom)
	c.sweep(l.ValidFrom)
	return LoginAccepted
}

// forget removes some of a client's logins that are expired or beyond its limit, and stores its new summary. It reports
// whether none of those is left.
func (c *ReplayCache) forget(client string, summary loginSummary, validFrom uint64) (isDone bool) {
	var forgotten []string
	for suffix := range c.Entries.Suffixes(client) {
		if len(suffix) == 0 {
			continue
		}
		at := decodeNumber(string(suffix))
		if at >= validFrom && summary.count <= loginsPerClientMax || len(forgotten) == forgottenAtOnceMax {
			break
		}
		forgotten = append(forgotten, client+string(suffix))
		summary.count--
		summary.forgottenUntil = at
	}
	c.Entries.RemoveSorted(forgotten)
	c.Entries.Set(client, encodeNumber(summary.count)+encodeNumber(summary.forgottenUntil))
	return len(forgotten) < forgottenAtOnceMax
}

// sweep visits the clients in turn, so that the expired logins of an idle one are forgotten too.
func (c *ReplayCache) sweep(validFrom uint64) {
	var client string
	for key := range c.Entries.From(c.Cursor) {
		client = key[:clientKeyBytes]
		break
	}
	c.Cursor = client
	if client != "" && c.forget(client, c.summary(client), validFrom) {
		c.Cursor += encodeNumber(math.MaxUint64)
	}
}

func (c *ReplayCache) clone() ReplayCache { return ReplayCache{c.Entries.Copy(), c.Recorded, c.Cursor} }

// split moves the entries into chunks of about the given size in bytes. An empty cache has none.
func (c *ReplayCache) split(size int) []protocols.Record {
	return pages.SplitOff(&c.Entries, size, func(part pages.Part) protocols.Record { return ReplayCachePart{part} })
}

// join is the inverse of split. It returns the parts that do not belong to the cache.
func (c *ReplayCache) join(parts []protocols.Record) (others []protocols.Record, err error) {
	return pages.Rejoin(&c.Entries, parts, func(part ReplayCachePart) pages.Part { return part.Entries })
}

func (c *ReplayCache) validate() error {
	return c.Entries.Validate(func(key []byte, value string) bool {
		return len(key) == clientKeyBytes && len(value) == 2*numberBytes || len(key) >= clientKeyBytes+numberBytes
	})
}
