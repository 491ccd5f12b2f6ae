package nodeconfig

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	"quorumlab/network/tcp"
)

// Limits bounds the memory that peers and clients can make a node use. A size is written as
// 16777216, 16384KiB or 16MiB. An empty field stands for that limit's default.
type Limits struct {
	// Frame is the size of the largest message between nodes.
	Frame string `yaml:"frame,omitempty"`
	// Queue is the total size of the messages that may wait for one peer.
	Queue string `yaml:"queue,omitempty"`
	// Mailbox limits the total size of the messages from peers that have arrived but that the node
	// has not handled yet.
	Mailbox string `yaml:"mailbox,omitempty"`
	// Backlog limits the total size of the messages and requests that the node takes in during one fsync.
	Backlog string `yaml:"backlog,omitempty"`
	// Requests is the number of HTTP requests that may be in flight.
	Requests string `yaml:"requests,omitempty"`
	// RequestBytes is the total size of the client requests that may be in flight.
	RequestBytes string `yaml:"requestBytes,omitempty"`
	// Unauthenticated is the number of connections at the peer address that may be in their
	// handshake at once.
	Unauthenticated string `yaml:"unauthenticated,omitempty"`
}

// The bounds of the configurable limits. A message between nodes (a frame) must have room for the
// largest request of a client plus overhead. A queue of messages must hold at least a few
// heartbeats.
const (
	minFrameBytes = 9 << 20
	minLimitBytes = 1 << 20
	maxLimitBytes = 1 << 30
	maxLimitCount = 1 << 20
)

// frameOverhead is the number of bytes that a message between nodes must have room for in addition
// to the largest request of a client.
const frameOverhead = 4 << 20

// DriverLimits returns the configuration's limits on message sizes, queues and requests as numbers,
// for the TCP transport. The configuration must have been validated.
func (c *Config) DriverLimits() tcp.Limits {
	limits, _ := c.parseLimits()
	return limits
}

// parseLimits converts c.Limits to numbers. The error is a *Problem.
func (c *Config) parseLimits() (tcp.Limits, error) {
	var l tcp.Limits
	for _, field := range []struct {
		name, text string
		into       *int
		minBytes   int // This is 0 if the limit is a count.
	}{
		{"frame", c.Limits.Frame, &l.MaxFrameBytes, minFrameBytes},
		{"queue", c.Limits.Queue, &l.MaxQueueBytes, minLimitBytes},
		{"mailbox", c.Limits.Mailbox, &l.MaxMailboxBytes, minLimitBytes},
		{"backlog", c.Limits.Backlog, &l.MaxBacklogBytes, minLimitBytes},
		{"requests", c.Limits.Requests, &l.MaxRequests, 0},
		{"requestBytes", c.Limits.RequestBytes, &l.MaxRequestBytes, minLimitBytes},
		{"unauthenticated", c.Limits.Unauthenticated, &l.MaxUnauthenticated, 0},
	} {
		digits := strings.TrimRight(field.text, " KMGiB")
		number, err := strconv.ParseUint(digits, 10, 31)
		unit := map[string]int{"": 1, "KiB": 1 << 10, "MiB": 1 << 20, "GiB": 1 << 30}[strings.TrimSpace(field.text[len(digits):])]
		value := int(number) * unit
		fits, allowed := unit == 1 && value >= 1 && value <= maxLimitCount, fmt.Sprintf("1 to %d", maxLimitCount)
		if field.minBytes > 0 {
			fits, allowed = value >= field.minBytes && value <= maxLimitBytes, fmt.Sprintf("%dMiB to %dMiB", field.minBytes>>20, maxLimitBytes>>20)
		}
		if field.text != "" && (err != nil || !fits) {
			return l, c.ErrorAt("$.limits."+field.name, field.name+": use "+allowed, "limits.%s is %q", field.name, field.text)
		}
		*field.into = value
	}
	return c.fitLargestRequest(l)
}

// fitLargestRequest adjusts the given limits so that the largest possible client request fits into
// a message between nodes, and into the queue of such messages. A request that did not fit would
// break the connections between the nodes. Limits that were left at their defaults are raised; a
// configured limit that is too small is an error.
func (c *Config) fitLargestRequest(limits tcp.Limits) (tcp.Limits, error) {
	const hint = "remove this setting, and the limit follows jute.maxbuffer (zookeeper.packet in YAML)"
	needed := min(c.ZooKeeper.Packet+frameOverhead, maxLimitBytes)
	switch {
	case limits.MaxFrameBytes != 0 && limits.MaxFrameBytes < needed:
		return limits, c.ErrorAt("$.limits.frame", hint, "limits.frame is %q, but the largest request needs %d bytes", c.Limits.Frame, needed)
	case limits.MaxQueueBytes != 0 && limits.MaxQueueBytes < min(c.ZooKeeper.Packet, maxLimitBytes):
		return limits, c.ErrorAt("$.limits.queue", hint, "limits.queue is %q, which is less than the largest request", c.Limits.Queue)
	case needed > tcp.DefaultMaxFrameBytes:
		limits.MaxFrameBytes, limits.MaxQueueBytes = cmp.Or(limits.MaxFrameBytes, needed), cmp.Or(limits.MaxQueueBytes, min(4*needed, maxLimitBytes))
	}
	return limits, nil
}
