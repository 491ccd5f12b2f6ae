package tcp

import "quorumlab/protocols"

// A node does not wait for its disk, and a quorum of others can commit without it. So whatever arrives
// during an fsync piles up, in the node's next batch of writes or in the disk's queue, for as long as that
// fsync takes. The driver cannot see either pile, but it sees what goes in. Beyond Limits.MaxBacklogBytes
// it reads nothing more from the peers until the fsync returns. Their own bounded queues take the rest.
//
// Timers and clients are still served, so the node can step down and say why. Clients cannot add much,
// because no write commits without the peers, and the writes in flight are limited.

// diskBacklog measures the input that the node has handled since its disk last made progress. Only the
// event loop uses it.
type diskBacklog struct {
	// isWriting is true while a write is outstanding.
	isWriting bool
	// lastMark is the mark of the latest write.
	lastMark uint64
	// bytes is the size of the input since the oldest outstanding write, or since the latest completed one.
	bytes int
}

// persist passes writes to the disk.
func (d *Driver) persist(e protocols.Persist) {
	d.backlog.isWriting = true
	d.backlog.lastMark = e.Mark
	d.config.Disk.Persist(e)
}

// updateBacklog accounts for an event that the node is about to handle. The messages of peers are counted
// by their frames instead.
func (d *Driver) updateBacklog(event protocols.Event) {
	var input any
	switch e := event.(type) {
	case protocols.Persisted:
		if d.backlog.bytes > d.config.Limits.MaxBacklogBytes {
			d.mailbox.setPaused(false)
		}
		d.backlog.isWriting = e.Mark < d.backlog.lastMark
		d.backlog.bytes = 0
	case protocols.Requested:
		input = e.Command
	case protocols.Received:
		if e.From > protocols.MaxNodeID {
			input = e.Message
		}
	}
	if sized, ok := input.(protocols.Sized); ok {
		d.addToBacklog(sized.Size())
	}
}

// addToBacklog counts input of the given size, and stops reading from the peers if it is too much.
func (d *Driver) addToBacklog(bytes int) {
	limit := d.config.Limits.MaxBacklogBytes
	if !d.backlog.isWriting || d.backlog.bytes > limit {
		return
	}
	d.backlog.bytes += bytes
	if d.backlog.bytes > limit {
		d.mailbox.setPaused(true)
		d.backlogPauses.Add(1)
	}
}
