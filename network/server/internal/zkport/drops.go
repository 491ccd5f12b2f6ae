package zkport

import (
	"errors"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"quorumlab/network/tcp"
	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper"
)

// The reasons for which this package closes or refuses a client's connection, as they appear in
// logs and metrics. The replicated node has further reasons (zookeeper.Reasons).
const (
	reasonConnectionLimit  zookeeper.Reason = "too_many_connections"
	reasonAddressLimit     zookeeper.Reason = "too_many_connections_from_address"
	reasonConnectTimeout   zookeeper.Reason = "connect_timeout"
	reasonTLSFailed        zookeeper.Reason = "tls_failed"
	reasonMalformed        zookeeper.Reason = "malformed_request"
	reasonPacketTooLarge   zookeeper.Reason = "packet_too_large"
	reasonNotReading       zookeeper.Reason = "not_reading"
	reasonOutputLimit      zookeeper.Reason = "output_memory_limit"
	reasonAuthRequired     zookeeper.Reason = "login_required"
	reasonLoginNotRecorded zookeeper.Reason = "login_not_recorded"
	reasonAwaitsRestore    zookeeper.Reason = "awaiting_restore"
	reasonNotRunning       zookeeper.Reason = "server_not_running"
)

// portReasons lists all reasons for which this package closes a client's connection. The replicated
// service (package zookeeper) has further reasons of its own.
var portReasons = []zookeeper.Reason{
	reasonConnectionLimit, reasonAddressLimit, reasonConnectTimeout, reasonTLSFailed, reasonMalformed, reasonPacketTooLarge,
	reasonNotReading, reasonOutputLimit, reasonAuthRequired, reasonLoginNotRecorded, reasonAwaitsRestore, reasonNotRunning,
}

// dropError is the error of a connection that the server has decided to close. Any other error
// means that the client or the network ended the connection.
type dropError struct {
	reason zookeeper.Reason
	// detail explains the reason in the log. It may be empty.
	detail string
}

// newDropError returns the error with which the server closes a connection for the given reason.
func newDropError(reason zookeeper.Reason, detail string) error { return &dropError{reason, detail} }

// Error says why the server closed or refused a client's connection: a fixed reason, followed by
// details.
func (e *dropError) Error() string { return string(e.reason) + ": " + e.detail }

// These constants rate-limit the server's log. Within 5 s, at most maxDropLines lines report
// clients that were disconnected for the same reason, and at most maxExpiryLines lines report
// expired sessions.
const (
	maxDropLines   = 20
	maxExpiryLines = 100
)

// eventCounter counts how often one kind of event, such as the expiry of a ZooKeeper session,
// happens on a server. It also logs these events, at a limited rate.
type eventCounter struct {
	count atomic.Int64
	log   *tcp.LimitedLog
}

// record adds one to the counter, and writes a log line with the given attributes unless too many
// such lines have been written recently.
func (e *eventCounter) record(attributes ...any) {
	e.count.Add(1)
	e.log.Log(attributes...)
}

// dropCounters counts the client connections that the server has closed or refused, by reason.
type dropCounters struct {
	log      *slog.Logger
	mu       sync.Mutex
	byReason map[zookeeper.Reason]*eventCounter
}

// newDropCounters returns counters of the client connections that the server closes or refuses. It
// creates one for each known reason, so that their metrics exist from the start.
func newDropCounters(log *slog.Logger) *dropCounters {
	d := &dropCounters{log: log, byReason: map[zookeeper.Reason]*eventCounter{}}
	for _, reason := range slices.Concat(portReasons, zookeeper.Reasons()) {
		d.counter(reason)
	}
	return d
}

// counter returns the counter of the client connections that were closed or refused for the given
// reason, and creates it if necessary.
func (d *dropCounters) counter(reason zookeeper.Reason) *eventCounter {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.byReason[reason] == nil {
		level := slog.LevelWarn
		if reason == zookeeper.ReasonSessionExpired || reason == zookeeper.ReasonSessionMoved || reason == reasonNotRunning {
			level = slog.LevelInfo
		}
		d.byReason[reason] = &eventCounter{log: tcp.NewLimitedLog(d.log.With("reason", reason), level, "the server dropped a client", maxDropLines)}
	}
	return d.byReason[reason]
}

// all returns the counters of closed or refused client connections, by reason, in a new map.
func (d *dropCounters) all() map[zookeeper.Reason]*eventCounter {
	d.mu.Lock()
	defer d.mu.Unlock()
	return maps.Clone(d.byReason)
}

// total returns the number of client connections that the server has closed or refused, summed over
// all reasons.
func (d *dropCounters) total() (total int64) {
	for _, counter := range d.all() {
		total += counter.count.Load()
	}
	return total
}

// reportClose logs why a client's connection was closed, and updates the metrics if the server
// closed it. cause is the error that ended the connection. If the server had already decided to
// close the connection, for example because the session expired, that reason (c.closeReason) is
// reported instead.
func (c *connection) reportClose(cause error) {
	c.mu.Lock()
	session, bye := c.session, c.closeReason
	c.mu.Unlock()
	drop, isDrop := errors.AsType[*dropError](cause)
	if bye != "" {
		drop, isDrop = &dropError{reason: bye}, bye != zookeeper.ReasonSessionClosed
	}
	if !isDrop {
		if cause != nil {
			c.port.log.Debug("a client's connection ends", "address", c.socket.RemoteAddr().String(), "error", cause)
		}
		return
	}
	attributes := []any{"address", c.socket.RemoteAddr().String()}
	if session != 0 {
		attributes = append(attributes, "session", zookeeper.SessionID(session).String())
	}
	if drop.detail != "" {
		attributes = append(attributes, "detail", drop.detail)
	}
	c.port.drops.counter(drop.reason).record(attributes...)
}

// Observe logs and counts the ZooKeeper sessions that expire, and updates the metrics. It must be
// called after every event that the node handles.
func (p *Port) Observe(step tcp.Step) {
	p.nodeStats.observe(&step, p.stats.waitingSessions.Load())
	p.observeStart(&step)
	for _, effect := range step.Effects {
		if note, ok := effect.(protocols.Note); ok && note.Kind == zookeeper.SessionExpired {
			p.expiries.record("session", zookeeper.SessionID(note.Term).String(), "ephemerals", note.Value)
		}
	}
}

// Counters calls the function `report` once for each Prometheus counter about ZooKeeper's clients:
// the expired sessions, and the dropped connections by reason. The last argument of `report` is
// empty, or the name and value of a Prometheus label.
func (p *Port) Counters(report func(name, help string, value float64, label ...string)) {
	report("quorumlab_sessions_expired_total", "Sessions that expired while this server was the leader.", float64(p.expiries.count.Load()))
	drops := p.drops.all()
	for _, reason := range slices.Sorted(maps.Keys(drops)) {
		report("quorumlab_clients_dropped_total", "Client connections that the server closed or refused, by reason.",
			float64(drops[reason].count.Load()), "reason", string(reason))
	}
}

// flushLogs makes each rate-limited log report how many lines it has left out.
func (p *Port) flushLogs() {
	p.expiries.log.Flush()
	p.acceptErrors.Flush()
	p.saslFailures.Flush()
	p.earlyLogins.Flush()
	p.auditErrors.Flush()
	p.reconfigRefusals.Flush()
	for _, counter := range p.drops.all() {
		counter.log.Flush()
	}
}
