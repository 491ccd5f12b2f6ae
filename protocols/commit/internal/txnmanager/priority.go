package txnmanager

import (
	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
)

// Wait-die starves nobody only if a transaction that dies is restarted with its old age. Here its client is refused
// instead, so the coordinator with the longest queue or the slowest clock would win every conflict. The loser's next
// transaction on one of the same keys therefore gets a higher priority, which depends on no clock.

// prioritiesMax limits the number of keys in Site.Priorities.
const prioritiesMax = 1024

// Reply tells the client the outcome of its transaction, and records if that has lost a conflict.
func (s *Site) Reply(c *ClientRequest, decision resource.Decision, out *protocols.Effects) {
	c.Reply(decision, out)
	if c.Refusal != protocols.Conflict {
		return
	}
	for _, part := range c.Parts {
		for _, command := range part.Commands {
			if len(s.Priorities) >= prioritiesMax {
				clear(s.Priorities) // The keys that are still contended soon return.
			}
			s.Priorities[command.Key] = c.Priority + 1
		}
	}
}

// inheritPriority moves the highest priority of its keys to c. With one participant it may always wait, and needs none.
func (s *Site) inheritPriority(c *ClientRequest) {
	if len(c.Parts) == 1 {
		return
	}
	for _, part := range c.Parts {
		for _, command := range part.Commands {
			c.Priority = max(c.Priority, s.Priorities[command.Key])
			delete(s.Priorities, command.Key)
		}
	}
}
