package zkmodel

import (
	"context"
	"fmt"
	"math"
	"slices"

	"github.com/cespare/xxhash/v2"

	"quorumlab/checker/property"
	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/zookeeper/tree"
)

// Clients do not see the whole log. A zxid that none of their writes has been answered with may belong to a write whose
// response was lost, to the end of a session, or to the deletion of a container or a TTL znode. This file searches for
// such operations with which the model gives every response.

// searchStepsMax limits the steps that the search takes back. That many take some seconds.
const searchStepsMax = 1_000_000

// CheckTranscripts compares with the model all that the clients of a real cluster have seen, from its empty start on. The verdict
// is unknown if the search reaches its limit, or if ctx ends. It does not check when sessions expire, when containers and TTL
// znodes are deleted, nor that a read is fresh. The transcripts must be in the order in which their connections began.
func CheckTranscripts(ctx context.Context, transcripts []*Transcript) verdict.Verdict {
	e := newEvidence(transcripts)
	v := verdict.Verdict{Property: property.ZooKeeperModel, Status: verdict.Violated, Detail: e.violation, Exercised: uint64(e.comparisons)}
	if !e.violation.IsZero() {
		return v
	}
	s := newSearch(e)
	switch v.Status = s.run(ctx); v.Status {
	case verdict.Violated:
		v.Detail = s.mismatch
		e.versions = versions{} // Looking ahead stops short of the wrong response, and may blame a right one before it.
		if s = newSearch(e); s.run(ctx) == verdict.Violated {
			v.Detail = s.mismatch
		}
	case verdict.Unknown:
		v.Detail = i18n.New("zkmodel.real.undecided", "Mismatch", s.mismatch)
	}
	return v
}

// search is a search through the positions.
type search struct {
	*evidence
	// interrupted holds the connections that have unanswered writes.
	interrupted []*clientConnection
	// tried holds the hashes of the worlds in which the search has had a choice.
	tried  map[uint64]bool
	hashes map[*znode]uint64
	// furthest holds the index of the last position that any world has reached, and the number of reads that it has compared there.
	// mismatch says why the first has failed there.
	furthest [2]int
	mismatch i18n.Message
	schedule
}

func newSearch(e *evidence) *search {
	s := &search{evidence: e, tried: map[uint64]bool{}, hashes: map[*znode]uint64{}, furthest: [2]int{-1}}
	for _, conn := range e.connections {
		if len(conn.unanswered) > 0 {
			s.interrupted = append(s.interrupted, conn)
		}
	}
	return s
}

// world is one way in which the run may have gone so far. Its slices are copied before they are changed.
type world struct {
	state
	// next is the index of the next position, and zxid the last zxid that has been used.
	next int
	zxid int64
	// penalty is the sum of the penalties for the unseen operations.
	penalty int
	// attempt numbers the jump back from which the world descends.
	attempt int
	// touched holds the paths that the guesses in this world have changed so far.
	touched []string
	// watchers holds the connections that have set watches and may still get events.
	watchers []watcher
	// executed holds the unanswered writes that have taken effect, until their connections' deadlines.
	executed []*exchange
}

// watcher is a connection with its watches.
type watcher struct {
	conn *clientConnection
	watchSet
}

// unseen is an operation that no response shows. At most one field is set, and none for an operation that changes nothing.
type unseen struct {
	write *exchange
	// expired is a session that ends, and due the path of a container or TTL znode that is deleted.
	expired int64
	due     string
}

// choice is a way to go on from a world: an operation at the next position, or else in the gap before it.
type choice struct {
	from *world
	unseen
	isInGap, isUnlikely bool
	// rank is high for the choices that are taken first. Among equals, the one with the highest number is.
	rank, number int
	// attempt comes before the rank.
	attempt int
}

// run returns the status of the verdict.
func (s *search) run(ctx context.Context) verdict.Status {
	s.expand(&world{state: newState()})
	for steps := 0; s.open.Len() > 0; steps++ {
		if steps > len(s.positions)+searchStepsMax || ctx.Err() != nil {
			return verdict.Unknown
		}
		c := s.nextChoice()
		if c.from.next == len(s.positions) {
			return verdict.Holds
		}
		if w := s.take(c); w != nil {
			s.expand(w)
		}
	}
	return verdict.Violated
}

// choices returns the ways to go on from a world, the likeliest last, or none if the search has been there.
func (s *search) choices(w *world) []choice {
	if w.next == len(s.positions) {
		return []choice{{from: w}}
	}
	p := s.positions[w.next]
	hasGap, isUnseen := p.zxid > w.zxid+1, p.write == nil && p.zxid > 0
	if !hasGap && !isUnseen {
		return []choice{{from: w}}
	}
	hash := s.hash(w)
	if s.tried[hash] {
		return nil
	}
	s.tried[hash] = true
	all, candidates := []choice{{from: w}}, s.candidates(w, p.zxid)
	for _, u := range candidates {
		if isUnseen {
			all = append(all, choice{from: w, unseen: u})
		}
	}
	for _, u := range candidates {
		if hasGap {
			all = append(all, choice{from: w, unseen: u, isInGap: true})
		}
	}
	slices.Reverse(all)
	return all
}

// candidates returns the operations that may come after a world and up to the given zxid without a response.
func (s *search) candidates(w *world, until int64) (all []unseen) {
	for _, conn := range s.interrupted {
		if conn.deadline <= w.zxid || conn.lastAnswered >= until {
			continue
		}
		first := len(conn.unanswered)
		for first > 0 && !slices.Contains(w.executed, conn.unanswered[first-1]) {
			first--
		}
		for _, x := range conn.unanswered[first:] {
			if x.after < until {
				all = append(all, unseen{write: x})
			}
		}
	}
	for _, n := range w.znodes {
		if end := (unseen{expired: n.stat.EphemeralOwner}); end.expired != 0 && s.lastWrites[end.expired] < until && !slices.Contains(all, end) {
			all = append(all, end)
		} else if n.isDue(math.MaxInt64 / 2) {
			all = append(all, unseen{due: n.path})
		}
	}
	return all
}

// take returns the world after a choice, or nil if that contradicts what clients have seen.
func (s *search) take(c choice) *world {
	w, p := new(*c.from), s.positions[c.from.next]
	w.attempt, w.touched = c.attempt, nil
	if c.isInGap {
		p = &position{zxid: w.zxid + 1}
		if c.write != nil { // Operations that change nothing may come between.
			p.zxid = max(w.zxid, c.write.after, c.write.conn.lastAnswered) + 1
		}
		if p.zxid >= s.positions[w.next].zxid {
			return nil
		}
	}
	t := &transaction{state: w.state, zxid: p.zxid, time: p.time}
	var problem i18n.Message
	switch {
	case p.write != nil:
		t.client = &p.write.conn.client
		problem = compareResponse(p.write, t.execute(&p.write.Operation))
	case c.write != nil:
		t.client = &c.write.conn.client
		if t.execute(&c.write.Operation); t.state.isSame(&w.state) || p.zxid >= c.write.conn.deadline {
			return nil
		}
		w.executed = append(slices.DeleteFunc(slices.Clone(w.executed), func(x *exchange) bool { return x.conn.deadline <= p.zxid }), c.write)
	case c.expired != 0:
		t.endSession(c.expired)
	case c.due != "":
		t.remove(t.get(c.due))
	}
	if c.unseen != (unseen{}) {
		isPossible, isAwaited := s.lookAhead(&w.state, t)
		if !isPossible {
			return nil
		}
		if isAwaited {
			w.penalty += awaitedPenalty
		} else {
			w.penalty += guessPenalty
		}
	}
	w.state, w.zxid = t.state, p.zxid
	if problem = i18n.First(problem, p.unexplainedChange(t)); problem.IsZero() {
		problem = w.compareEvents(p, t.changes)
	}
	last, reads := p.write, 0
	for ; reads < len(p.reads) && problem.IsZero(); reads++ {
		problem, last = w.compareRead(p.reads[reads]), p.reads[reads]
	}
	if progress := [2]int{w.next, reads}; !problem.IsZero() && !c.isInGap && slices.Compare(progress[:], s.furthest[:]) > 0 {
		s.furthest, s.mismatch, s.blamed = progress, problem, w.blame(p, last)
	}
	if !problem.IsZero() {
		return nil
	}
	for i := 0; i < len(t.changes) && c.unseen != (unseen{}); i++ {
		if t.changes[i].Kind != tree.ChildrenChanged {
			c.from.touched = append(c.from.touched, t.changes[i].Path)
		}
	}
	if !c.isInGap {
		w.next++
	}
	return w
}

// isSame reports whether no operation has changed a znode between two states.
func (s *state) isSame(other *state) bool { return slices.Equal(s.znodes, other.znodes) }

// unexplainedChange describes a znode whose metadata has the position's zxid, although t has not changed it in that way. It only saves the
// search the way to the response that shows this.
func (p *position) unexplainedChange(t *transaction) i18n.Message {
	for _, seen := range p.changed {
		isChanged := slices.ContainsFunc(t.changes, func(c tree.Change) bool { return c.Path == seen.path })
		if n := t.get(seen.path); !isChanged || n != nil && p.write == nil && contradicts(seen, &n.stat, p.zxid) {
			return i18n.New("zkmodel.real.unexplained", "Request", seen.in.describe(), "Path", format(seen.path), "Zxid", hex(p.zxid))
		}
	}
	return i18n.Message{}
}

// contradicts reports whether metadata that a client has seen cannot have followed from what a znode has right after a zxid.
func contradicts(seen sighting, stat *tree.Stat, zxid int64) bool {
	later := seen.stat
	_, isUsage := usageSubject(seen.path)
	return later.Czxid != stat.Czxid || later.EphemeralOwner != stat.EphemeralOwner ||
		later.Mzxid == zxid && (stat.Mzxid != zxid || later.Version != stat.Version || later.DataLength != stat.DataLength && !isUsage) ||
		later.Pzxid == zxid && (stat.Pzxid != zxid || later.Cversion != stat.Cversion || later.NumChildren != stat.NumChildren)
}

// hashOf returns a hash of the text of some values.
func hashOf(values ...any) uint64 { return xxhash.Sum64String(fmt.Sprintln(values...)) }

// hash returns a hash of all in a world that its future depends on.
func (s *search) hash(w *world) uint64 {
	sum := hashOf(w.next, w.zxid)
	for _, n := range w.znodes {
		if _, isKnown := s.hashes[n]; !isKnown {
			s.hashes[n] = hashOf(*n)
		}
		sum += s.hashes[n]
	}
	for _, x := range w.executed {
		if x.conn.deadline > w.zxid {
			sum += hashOf("executed", x.conn.number, x.Xid)
		}
	}
	for _, watcher := range w.watchers {
		for _, set := range watcher.watches {
			sum += hashOf(watcher.conn.number, set)
		}
	}
	return sum
}
