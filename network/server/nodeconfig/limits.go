package nodeconfig

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	"quorumlab/network/tcp"
)

// Limits bound what others can make the node do. Byte counts are written as 16777216,
// 16384KiB or 16MiB; an omitted limit has the driver's default.
type Limits struct {
	Frame        string `yaml:"frame,omitempty"`
	Queue        string `yaml:"queue,omitempty"`
	Mailbox      string `yaml:"mailbox,omitempty"`
	Requests     string `yaml:"requests,omitempty"`
	RequestBytes string `yaml:"requestBytes,omitempty"`
	Strangers    string `yaml:"unauthenticated,omitempty"`
}

// The minimum limits: a frame has to hold what a client may send at once plus overhead, and
// a queue and a mailbox a few heartbeats.
const (
	frameLeast = 9 << 20
	bytesLeast = 1 << 20
	bytesMost  = 1 << 30
	countMost  = 1 << 20
)

// frameOverhead is the room in a frame for what is sent together with the largest request of a client.
const frameOverhead = 4 << 20

// DriverLimits returns the limits as the driver takes them. The configuration was checked.
func (c *Config) DriverLimits() tcp.Limits {
	limits, _ := c.limits()
	return limits
}

// limits reads the limits. An error is a Problem.
func (c *Config) limits() (tcp.Limits, error) {
	var l tcp.Limits
	for _, field := range []struct {
		name, text string
		into       *int
		least      int // bytes; 0 for a count
	}{
		{"frame", c.Limits.Frame, &l.MaxFrameBytes, frameLeast},
		{"queue", c.Limits.Queue, &l.MaxQueueBytes, bytesLeast},
		{"mailbox", c.Limits.Mailbox, &l.MaxMailboxBytes, bytesLeast},
		{"requests", c.Limits.Requests, &l.MaxRequests, 0},
		{"requestBytes", c.Limits.RequestBytes, &l.MaxRequestBytes, bytesLeast},
		{"unauthenticated", c.Limits.Strangers, &l.MaxUnauthenticated, 0},
	} {
		digits := strings.TrimRight(field.text, " KMGiB")
		number, err := strconv.ParseUint(digits, 10, 31)
		unit := map[string]int{"": 1, "KiB": 1 << 10, "MiB": 1 << 20, "GiB": 1 << 30}[strings.TrimSpace(field.text[len(digits):])]
		value := int(number) * unit
		fits, allowed := unit == 1 && value >= 1 && value <= countMost, fmt.Sprintf("1 to %d", countMost)
		if field.least > 0 {
			fits, allowed = value >= field.least && value <= bytesMost, fmt.Sprintf("%dMiB to %dMiB", field.least>>20, bytesMost>>20)
		}
		if field.text != "" && (err != nil || !fits) {
			return l, c.Wrong("$.limits."+field.name, field.name+": use "+allowed, "limits.%s is %q", field.name, field.text)
		}
		*field.into = value
	}
	return c.fitLargestRequest(l)
}

// fitLargestRequest enlarges the default frame and queue if clients may send more than these hold, and
// refuses configured ones that are too small. A request that cannot be passed on would break the
// connections between the servers.
func (c *Config) fitLargestRequest(l tcp.Limits) (tcp.Limits, error) {
	const hint = "remove this setting, and the limit follows jute.maxbuffer (zookeeper.packet in YAML)"
	needed := min(c.ZooKeeper.Packet+frameOverhead, bytesMost)
	switch {
	case l.MaxFrameBytes != 0 && l.MaxFrameBytes < needed:
		return l, c.Wrong("$.limits.frame", hint, "limits.frame is %q, but the largest request needs %d bytes", c.Limits.Frame, needed)
	case l.MaxQueueBytes != 0 && l.MaxQueueBytes < min(c.ZooKeeper.Packet, bytesMost):
		return l, c.Wrong("$.limits.queue", hint, "limits.queue is %q, which is less than the largest request", c.Limits.Queue)
	case needed > tcp.DefaultMaxFrameBytes:
		l.MaxFrameBytes, l.MaxQueueBytes = cmp.Or(l.MaxFrameBytes, needed), cmp.Or(l.MaxQueueBytes, min(4*needed, bytesMost))
	}
	return l, nil
}
