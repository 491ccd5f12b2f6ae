package tcp

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"hash/fnv"
	"log/slog"
	"maps"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"quorumlab/protocols"
)

// An empty disk is either new, with its cluster, or it took the place of one on which the
// node had promised something; and the node cannot tell. So a cluster is founded once: every
// disk has a serial that was drawn at random, and the disks with which the cluster began
// are known to each. A node whose disk is not among them has forgotten what it knew, or joined
// later (protocols.Disk.Serial).
//
// A new cluster begins when all its members have been up. Each asks all others, again and again,
// for what their disks say:
//
//   - if one knows how the cluster began, so it did;
//   - if all have answered, and none knows, the disks that they have now are what the node
//     proposes, once that is on its own disk;
//   - if all have answered with the same proposal as its own, the cluster has begun.
//
// A cluster cannot begin twice: each beginning would require that all others proposed it after its
// own node did, and a node that proposes another has since heard that nobody knew of any.

// Founding is what a node's disk says of how its cluster began.
type Founding struct {
	// Disk is the serial of this disk, never 0.
	Disk uint64 `json:"disk"`
	// Founders are the disks of the members with which the cluster began, if it has Begun;
	// else those that the node proposes.
	Founders map[protocols.NodeID]uint64 `json:"founders,omitempty"`
	Begun    bool                        `json:"begun,omitempty"`
	// Lives are the lives from the node's latest starts, including the current one; Peers
	// has what it last heard about each peer.
	Lives []life                      `json:"lives,omitempty"`
	Peers map[protocols.NodeID]memory `json:"peers,omitempty"`
	// Nodes are all nodes that this one, or any it asked, was ever told about. The log may
	// name them as former members, though nobody needs their addresses any more.
	Nodes []protocols.NodeID `json:"nodes,omitempty"`
	// known, in an answer, is what is known about the asker; life is the responder's life.
	known memory
	life  uint64
	// told, in an answer, are all nodes the responder is now told about, itself included.
	told []protocols.NodeID
	// twin, in an answer: another process is connected to the responder under the asker's id.
	twin bool
	// claims are what peers knew about this node when it started: whether its disk has all
	// of that is known once it is read.
	claims []memory
}

// Label is where a disk keeps its Founding: a few bytes that are replaced as a whole.
type Label interface {
	// Label returns what SetLabel was given last, nil if it never was.
	Label() ([]byte, error)
	// SetLabel returns when it is on stable storage.
	SetLabel([]byte) error
	// Forced returns how many of the node's writes the disk holds durably, including those
	// deleted since: once the disk is recovered it only grows.
	Forced() uint64
}

// Members returns who voted when the cluster began, in increasing order.
func (f Founding) Members() []protocols.NodeID { return slices.Sorted(maps.Keys(f.Founders)) }

// Gone returns the nodes that are no longer among a node's given peers, in increasing order.
func (f Founding) Gone(self protocols.NodeID, peers map[protocols.NodeID]string) []protocols.NodeID {
	return slices.DeleteFunc(union(f.Nodes, f.Members()), func(id protocols.NodeID) bool {
		_, there := peers[id]
		return there || id == self
	})
}

func union(a, b []protocols.NodeID) []protocols.NodeID {
	all := slices.Concat(a, b)
	slices.Sort(all)
	return slices.Compact(all)
}

// to returns the answer for a peer that asks.
func (f Founding) to(id protocols.NodeID) Founding {
	f.known, f.life = f.Peers[id], f.present()
	return f
}

// present returns the current life, 0 if there is none.
func (f Founding) present() uint64 {
	if len(f.Lives) == 0 {
		return 0
	}
	return f.Lives[len(f.Lives)-1].Number
}

// serial returns the serial of the disk as protocols.Disk has it.
func (f Founding) serial(self protocols.NodeID) uint64 {
	if f.Founders[self] == f.Disk {
		return 0
	}
	return f.Disk
}

// cluster returns a number that no other cluster has, 0 if it has not begun.
func (f Founding) cluster() uint64 {
	if !f.Begun {
		return 0
	}
	sum := fnv.New64a()
	for _, id := range f.Members() {
		sum.Write(binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint16(nil, uint16(id)), f.Founders[id]))
	}
	return max(sum.Sum64(), 1)
}

// Found begins a life of a node, and returns how its cluster began, waiting until it has
// begun. Members are the initial voters. The configuration needs a Label, but no Node or
// Disk yet. Found answers peers at the listener meanwhile, and leaves it open.
func Found(ctx context.Context, config Config, members []protocols.NodeID) (begun Founding, err error) {
	config = config.defaults()
	f := &founder{config: config, members: members, past: past{label: config.Label}}
	b, err := config.Label.Label()
	if err != nil {
		return f.known, fmt.Errorf("the disk cannot be used: %w", err)
	}
	if b != nil {
		if err := json.Unmarshal(b, &f.known); err != nil {
			return f.known, fmt.Errorf("the disk does not say how the cluster began: %w", err)
		}
	}
	if err := f.change(func(known *Founding) bool {
		if known.Disk == 0 {
			known.Disk = newSerial()
		}
		known.Nodes = union(known.Nodes, slices.Collect(maps.Keys(config.Peers)))
		known.Lives = append(slices.Clone(known.Lives[max(0, len(known.Lives)-livesMost+1):]), life{newSerial(), notCounted})
		return true
	}); err != nil {
		return f.known, err
	}
	stop := f.answer()
	defer func() {
		stop()
		f.background.Wait()
		begun = f.now() // with whoever was met until now
	}()
	if err := f.awaitAlone(ctx); err != nil {
		return begun, err
	}
	if f.now().Begun {
		return begun, f.compare(ctx)
	}
	for pause := 10 * time.Millisecond; ; pause = min(2*pause, time.Second) {
		answers, missing := f.askAll(ctx, config.Limits.Handshake, false)
		if err := errors.Join(f.learn(answers), f.decide(answers)); err != nil || f.now().Begun {
			return begun, err
		}
		f.tell(missing)
		if !Rest(ctx, jitter(pause)) {
			return begun, ctx.Err()
		}
	}
}

// awaitAlone waits until no peer is connected to another process with this node's id. Peers without a
// connection to the real node cannot tell a twin from it: they would count the votes of both, and take
// the real node's disk for an older copy. So a twin must not introduce itself to anyone. It waits rather
// than ends, because the other process may be this node's last life, on a machine that has just crashed.
func (f *founder) awaitAlone(ctx context.Context) error {
	for warned := false; ; warned = true {
		answers, _ := f.askAll(ctx, censusTimeout, true)
		maps.DeleteFunc(answers, func(_ protocols.NodeID, answer Founding) bool { return !answer.twin })
		if len(answers) == 0 {
			return ctx.Err()
		}
		if !warned {
			f.config.Log.Warn(twinText(f.config.Self), "peers", slices.Sorted(maps.Keys(answers)), "hint", "this one waits until the other has ended")
		}
		Rest(ctx, stragglerWaitMin)
	}
}

// twinText is what both the refusing peer and the waiting twin log.
func twinText(id protocols.NodeID) string {
	return fmt.Sprintf("another process is connected as node %d, and no two may have one id", id)
}

// compare asks all running peers for the last life of this node that they know of.
func (f *founder) compare(ctx context.Context) error {
	answers, _ := f.askAll(ctx, censusTimeout, false)
	if err := f.learn(answers); err != nil {
		return err
	}
	if nodes := f.unnamed(answers); len(nodes) > 0 {
		f.config.Log.Warn("the peers are told where these nodes are, and this one is not: it may not reach the leader", "nodes", nodes,
			"hint", "name them among the peers of its configuration (server.N in a zoo.cfg), or take them out of the others'")
	}
	for id, answer := range answers { // each was told what was known before
		if err := f.hear(id, answer.known, met{Life: answer.life, Disk: answer.Disk}); err != nil {
			return err
		}
	}
	return ctx.Err()
}

// Unaware returns one of the given nodes that lacks the address of another, and that other node: the first
// would have to stop if all of them were members. It returns 0 if every node that answers knows all.
func (d *Driver) Unaware(ctx context.Context, nodes []protocols.NodeID) (who, of protocols.NodeID) {
	f := &founder{config: d.config, past: past{known: d.past.now()}}
	answers, _ := f.askAll(ctx, censusTimeout, false)
	for _, id := range nodes {
		for _, other := range nodes {
			if answer, heard := answers[id]; heard && answer.told != nil && !slices.Contains(answer.told, other) {
				return id, other
			}
		}
	}
	return 0, 0
}

const (
	// censusTimeout is how long a node waits if no peer answers at all. It allows for several
	// round trips on the slowest of links. A node without peers could not serve meanwhile anyway.
	censusTimeout = 4 * time.Second
	// stragglerWaitMin is the least time that the other peers get once enough have answered. They
	// get more on slow links: twice as long as those answers took.
	stragglerWaitMin = 500 * time.Millisecond
	// censusRetryInterval is how often a peer that is down is tried again during one round.
	censusRetryInterval = 50 * time.Millisecond
)

// founder is a node that starts: it asks its peers how the cluster began, or, if it knows,
// whether its disk has forgotten anything.
type founder struct {
	config  Config
	members []protocols.NodeID
	told    string
	past
}

// decide does what follows from the answers to one round of questions.
func (f *founder) decide(answers map[protocols.NodeID]Founding) error {
	return f.change(func(known *Founding) bool { return f.advance(known, answers) })
}

// advance takes the next step towards a beginning, and reports whether there is one.
func (f *founder) advance(known *Founding, answers map[protocols.NodeID]Founding) bool {
	for _, id := range slices.Sorted(maps.Keys(answers)) {
		if a := answers[id]; a.Begun {
			known.Founders, known.Begun = a.Founders, true
			return true
		}
	}
	if !slices.Contains(f.members, f.config.Self) {
		return false // a node that does not vote has no part in it
	}
	same, proposal := true, map[protocols.NodeID]uint64{}
	for _, id := range f.members {
		answer, heard := answers[id]
		if id == f.config.Self {
			answer = *known
		} else if !heard {
			return false
		}
		proposal[id] = answer.Disk
		same = same && maps.Equal(answer.Founders, known.Founders)
	}
	if !maps.Equal(proposal, known.Founders) {
		known.Founders = proposal
		return true
	}
	known.Begun = same
	return same
}

// learn records which nodes the others were told about.
func (f *founder) learn(answers map[protocols.NodeID]Founding) error {
	return f.change(func(known *Founding) bool {
		before := len(known.Nodes)
		for _, answer := range answers {
			known.Nodes = union(known.Nodes, answer.Nodes)
		}
		return len(known.Nodes) > before
	})
}

// unnamed returns the nodes that peers are told of, and this one is not.
func (f *founder) unnamed(answers map[protocols.NodeID]Founding) (nodes []protocols.NodeID) {
	for _, answer := range answers {
		nodes = union(nodes, answer.told)
	}
	return slices.DeleteFunc(nodes, func(id protocols.NodeID) bool {
		_, named := f.config.Peers[id]
		return named || id == f.config.Self
	})
}

// hear records what a peer knows about this node, and what it says about itself.
func (f *founder) hear(id protocols.NodeID, known memory, now met) error {
	err := f.recall(known, notCounted)
	if errors.Is(err, ErrOlderCopy) {
		f.config.Log.Warn(err.Error())
		err = nil
	}
	f.claim(known)
	return errors.Join(err, f.meet(id, now))
}

// reply returns the answer for a peer that asks.
func (f *founder) reply(h hello) Founding {
	told := f.now().to(h.From)
	if h.Asks && !h.Probe {
		if err := f.hear(h.From, h.Known, met{Life: h.Life, Disk: h.Disk}); err != nil {
			f.config.Log.Error("the disk does not take what a peer says", "peer", h.From, "error", err)
		}
	}
	return told
}

// tell logs which peers the node waits for, if that changed.
func (f *founder) tell(missing []error) {
	var all []string
	level := slog.LevelInfo
	for _, why := range missing {
		all, level = append(all, why.Error()), max(level, levelOf(why))
	}
	text := strings.Join(slices.Sorted(slices.Values(all)), "; ")
	if text != f.told && text != "" {
		f.config.Log.Log(context.Background(), level, "a new cluster begins when all its members have been up", "missing", text)
	}
	f.told = text
}

// askAll asks all peers what their disks say. Missing holds why some members did not
// answer. The peers remember this life of the node, unless it only probes.
func (f *founder) askAll(ctx context.Context, within time.Duration, probe bool) (answers map[protocols.NodeID]Founding, missing []error) {
	ctx, cancel := context.WithTimeout(ctx, min(within, f.config.Limits.Handshake))
	defer cancel()
	var all sync.WaitGroup
	var mu sync.Mutex
	answers = map[protocols.NodeID]Founding{}
	start := time.Now()
	var firstAttempts sync.WaitGroup
	firstAttempts.Add(len(f.config.Peers))
	waiting, endWaiting := context.WithCancel(ctx)
	all.Go(func() {
		firstAttempts.Wait()
		endWaiting()
	})
	for id, address := range f.config.Peers {
		all.Go(func() {
			answer, err := f.ask(ctx, id, address, probe)
			firstAttempts.Done()
			// While a silent peer holds up the round, one that was down may come up and end the wait.
			for err != nil && !errors.As(err, new(*refusal)) && Rest(waiting, censusRetryInterval) {
				answer, err = f.ask(waiting, id, address, probe)
			}
			mu.Lock()
			defer mu.Unlock()
			if err == nil {
				answers[id] = answer
				if answer.Begun || f.allMembersIn(answers) { // A peer that is cut off must not hold up the start.
					time.AfterFunc(max(stragglerWaitMin, 2*time.Since(start)), cancel)
				}
			}
			if err == nil && !answer.Begun && answer.Founders != nil && !slices.Equal(answer.Members(), f.members) {
				err = fmt.Errorf("its members are %v, those of this node %v", answer.Members(), f.members)
			}
			if err != nil && slices.Contains(f.members, id) {
				missing = append(missing, fmt.Errorf("node %d: %w", id, err))
			}
		})
	}
	all.Wait()
	return answers, missing
}

// allMembersIn reports whether all other members have answered.
func (f *founder) allMembersIn(answers map[protocols.NodeID]Founding) bool {
	return !slices.ContainsFunc(f.members, func(id protocols.NodeID) bool {
		_, answered := answers[id]
		return !answered && id != f.config.Self
	})
}

func (f *founder) ask(ctx context.Context, id protocols.NodeID, address string, probe bool) (Founding, error) {
	now := f.now()
	conn, answer, err := f.config.call(ctx, id, address, hello{Asks: true, Probe: probe, Life: now.present(), Disk: now.Disk, Known: now.Peers[id]})
	if err != nil {
		return Founding{}, err
	}
	defer conn.Close()
	if founding, ok := answer.(Founding); ok {
		return founding, nil
	}
	return Founding{}, errNoHandshake
}

// answer answers peers until stop is called.
func (f *founder) answer() (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	r := reception{config: &f.config, census: f.reply, take: func(net.Conn, hello) error {
		return &refusal{refuseOther, "its cluster has not begun"}
	}}
	var all sync.WaitGroup
	all.Go(func() { r.run(ctx) })
	return func() {
		cancel()
		if listener, ok := f.config.Listener.(interface{ SetDeadline(time.Time) error }); ok {
			listener.SetDeadline(time.Unix(1, 0))
			all.Wait()
			listener.SetDeadline(time.Time{})
		}
	}
}
