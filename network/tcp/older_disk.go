package tcp

import (
	"encoding/json"
	"errors"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"quorumlab/protocols"
)

// A disk may be an older copy of itself: a backup, or the snapshot of a virtual machine. Then it
// has forgotten what came after. Each start of a node is a life with a number, which its disk
// remembers, as do the disks of the peers that were up. A node's messages say how many writes its
// disk holds durably, and the peers remember that, too. If one of them knows of a life with this
// disk, or of writes in one, that the disk does not have, the disk gets another serial. A copy that
// no running node could know about goes unnoticed.

// life is a disk's record of a life: its number, and how many writes the disk held when it
// began.
type life struct {
	Number uint64 `json:"number"`
	Forced uint64 `json:"forced"`
}

// notCounted stands for the writes of a disk that has yet to be read.
const notCounted = math.MaxUint64

// memory is what a node has heard about another with its last disks, latest first: a node
// that brings back a replaced disk must learn what it has missed.
type memory [4]met

// met is what a node has heard about another: its last life, the disk it had, and how many
// writes that disk held durably.
type met struct {
	Life   uint64 `json:"life"`
	Disk   uint64 `json:"disk"`
	Forced uint64 `json:"forced,omitempty"`
}

// livesMost is how many lives a disk remembers.
const livesMost = 1000

// forgot reports whether a peer knows of a life with this disk, or of writes in one, that
// the disk does not have. forced is its current write count.
func (f Founding) forgot(known memory, forced uint64) bool {
	return f.Disk != 0 && slices.ContainsFunc(known[:], func(m met) bool {
		if m.Disk != f.Disk {
			return false
		}
		at, end := slices.IndexFunc(f.Lives, func(l life) bool { return l.Number == m.Life }), forced
		if at >= 0 && at+1 < len(f.Lives) {
			end = f.Lives[at+1].Forced
		}
		return at < 0 || m.Forced > end
	})
}

// lacks reports whether the disk had more writes in an earlier life than now, or has none any more:
// only its label was kept.
func (f Founding) lacks(forced uint64) bool {
	return slices.ContainsFunc(f.Lives, func(l life) bool {
		return l.Forced != notCounted && (l.Forced > forced || forced == 0)
	})
}

// meet notes what is heard of a peer, and reports whether it is news.
func (f *Founding) meet(id protocols.NodeID, now met) bool {
	last := f.Peers[id][0]
	if last.Disk == now.Disk {
		now.Forced = max(now.Forced, last.Forced)
	}
	if id == 0 || now.Life == 0 || last == now {
		return false
	}
	f.Peers = maps.Clone(f.Peers)
	if f.Peers == nil {
		f.Peers = map[protocols.NodeID]memory{}
	}
	kept, of := memory{now}, f.Peers[id]
	copy(kept[1:], slices.DeleteFunc(slices.Clone(of[:]), func(m met) bool { return m.Disk == now.Disk }))
	f.Peers[id] = kept
	return true
}

// count records a lower bound on the writes that a peer's disk held, and reports whether
// that is new.
func (f *Founding) count(id protocols.NodeID, heard met) bool {
	known := f.Peers[id]
	if known[0].Disk != heard.Disk || known[0].Forced >= heard.Forced {
		return false
	}
	known[0].Forced = heard.Forced
	f.Peers = maps.Clone(f.Peers)
	f.Peers[id] = known
	return true
}

// past is what a node's disk says about the cluster's beginning and the peers the node has met.
type past struct {
	label Label // nil: the disk says nothing

	// writing is held while the label is written, and mu never is, so that a hung disk
	// blocks no reader.
	writing sync.Mutex
	// background counts the goroutines that write Peers to the label.
	background sync.WaitGroup

	mu    sync.Mutex
	known Founding
	// nextWrite is the background write that has not started yet, or nil.
	nextWrite *labelWrite
}

// labelWrite is one write of the label in the background.
type labelWrite struct {
	// done is closed when the write has ended, and err is set.
	done chan struct{}
	err  error
}

// now returns what the disk says.
func (p *past) now() Founding {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.known
}

// claim notes what a peer knows of a disk that has yet to be read.
func (p *past) claim(known memory) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.known.claims = append(slices.Clip(p.known.claims), known)
}

// change applies a function to the disk's Founding and stores it, unless it returns false.
// Readers see the change only once it is durable. The function must leave Peers alone.
func (p *past) change(change func(*Founding) bool) error {
	p.writing.Lock()
	defer p.writing.Unlock()
	next := p.now()
	if !change(&next) {
		return nil
	}
	if err := p.writeLabel(next); err != nil {
		return err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	next.Peers, next.claims = p.known.Peers, p.known.claims // These may have changed during the write.
	p.known = next
	return nil
}

func (p *past) writeLabel(f Founding) error {
	if p.label == nil {
		return nil
	}
	b, _ := json.Marshal(f) // it is plain data
	return p.label.SetLabel(b)
}

// labelWaitMax is how long updatePeers waits for the disk.
const labelWaitMax = 200 * time.Millisecond

// updatePeers applies a function that changes only Peers, and stores the result unless the function
// returns false. Readers see the change at once. If the disk is slow the write goes on in the
// background, so that no handshake times out; a crash meanwhile loses only evidence against an
// older copy of a peer's disk.
func (p *past) updatePeers(update func(*Founding) bool) error {
	p.mu.Lock()
	if !update(&p.known) {
		p.mu.Unlock()
		return nil
	}
	if p.nextWrite == nil {
		p.nextWrite = &labelWrite{done: make(chan struct{})}
		p.background.Go(p.writePeers)
	}
	write := p.nextWrite
	p.mu.Unlock()
	select {
	case <-write.done:
		return write.err
	case <-time.After(labelWaitMax):
		return nil
	}
}

// writePeers carries out nextWrite, which covers all updates made before it starts.
func (p *past) writePeers() {
	p.writing.Lock()
	defer p.writing.Unlock()
	p.mu.Lock()
	write, known := p.nextWrite, p.known
	p.nextWrite = nil
	p.mu.Unlock()
	write.err = p.writeLabel(known)
	close(write.done)
}

// meet notes which life of a peer this node deals with, before it does.
func (p *past) meet(id protocols.NodeID, now met) error {
	return p.updatePeers(func(f *Founding) bool { return f.meet(id, now) })
}

// ErrOlderCopy is why a driver stops when a peer knows of a start of this node, or of writes,
// that its own disk has forgotten. At the next start the disk counts as a new one.
var ErrOlderCopy = errors.New("the data are an older copy: what the node promised since is lost, and it has no vote before the others agree to that")

// recall returns ErrOlderCopy if the disk has forgotten anything that a peer knows of. From then
// on it is another disk.
func (p *past) recall(known memory, forced uint64) error {
	if !p.now().forgot(known, forced) { // The usual case must not wait for a write in flight.
		return nil
	}
	forgot := false
	err := p.change(func(f *Founding) bool {
		if forgot = f.forgot(known, forced); forgot {
			f.Disk = newSerial()
		}
		return forgot
	})
	if forgot && err == nil {
		err = ErrOlderCopy
	}
	return err
}

// begin begins a life with a disk that has been read. It returns ErrOlderCopy if the disk
// does not match what peers know, or is damaged: it then counts as a different disk.
func (p *past) begin(damaged bool) error {
	if p.label == nil {
		return nil
	}
	forced, older := p.label.Forced(), false
	err := p.change(func(f *Founding) bool {
		lacks := f.lacks(forced)
		f.Lives = slices.Clone(f.Lives)
		for i := range f.Lives {
			f.Lives[i].Forced = min(f.Lives[i].Forced, forced)
		}
		older = lacks || slices.ContainsFunc(f.claims, func(known memory) bool { return f.forgot(known, forced) })
		if damaged || older {
			f.Disk = newSerial()
		}
		return true
	})
	p.mu.Lock()
	p.known.claims = nil
	p.mu.Unlock()
	if older && err == nil {
		err = ErrOlderCopy
	}
	return err
}

// newSerial draws a number for a disk or a life.
func newSerial() uint64 { return 1 + rand.Uint64N(math.MaxInt64) }
