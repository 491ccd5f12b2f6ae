package fuzzer

import (
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper"
)

// actBeforeLogin takes one random action on a connection on which the client has yet to log in. It may log
// in, do what needs a login, fail to log in, wait or leave.
func (c *Client) actBeforeLogin(now time.Duration, out *protocols.Effects) {
	switch c.below(12) {
	case 0:
		for _, request := range c.drawRequests() {
			c.send(now, request, out)
		}
	case 1:
		c.send(now, login(), out)
	case 2:
		c.IdleUntil = now + c.Timeout*time.Duration(c.below(4))/2
	case 3:
		out.Send(c.Server, zookeeper.CloseConnection{})
		c.connect(now, out)
	case 4, 5:
		c.send(now, ping(), out)
	default:
		c.NeedsLogin = false
		c.send(now, c.drawLogin(), out)
	}
}
