package main

// counter solves challenge 4. The counter is one key of seq-kv, which adds change by
// compare-and-swap. Partitions do not affect Maelstrom's services, so requests need no retries.
type counter struct {
	*node
}

const (
	counterService = "seq-kv"
	counterKey     = "counter"
)

// load reads the counter, possibly a stale value. A missing key reads as 0.
func (c *counter) load(callback func(value int)) {
	c.call(counterService, fields{"type": "read", "key": counterKey}, func(reply *body) { callback(reply.Value) })
}

func (c *counter) onAdd(m *message) {
	c.load(func(value int) {
		request := fields{"type": "cas", "key": counterKey, "from": value, "to": value + m.Body.Delta, "create_if_not_exists": true}
		if c.bug == lostUpdate {
			request = fields{"type": "write", "key": counterKey, "value": value + m.Body.Delta}
		}
		c.call(counterService, request, func(reply *body) {
			if reply.Type == "error" {
				c.onAdd(m)
			} else {
				c.reply(m, fields{})
			}
		})
	})
}

// onRead first writes a value that is new to seq-kv. Sequential consistency orders the read after
// that write, and so after all earlier adds. Without the write, seq-kv may return any old value.
func (c *counter) onRead(m *message) {
	read := func(*body) { c.load(func(value int) { c.reply(m, fields{"value": value}) }) }
	if c.bug == staleCounter {
		read(nil)
		return
	}
	c.call(counterService, fields{"type": "write", "key": "barrier-" + c.id, "value": c.lastMsgID}, read)
}
