package tcp

import (
	"context"
	"errors"
	"maps"
	"math/rand/v2"
	"net"
	"slices"
	"sync"
	"testing"
	"time"

	"quorumlab/protocols"
)

// paper is a Label in memory.
type paper struct {
	mu     sync.Mutex
	text   []byte
	forced uint64
}

func (p *paper) Forced() uint64 {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.forced
}

func (p *paper) Label() ([]byte, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.text, nil
}

func (p *paper) SetLabel(text []byte) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.text = text
	return nil
}

// TestOneBeginning: whoever asks whom when, and whosever disk is lost meanwhile, no two nodes
// take their cluster to have begun in different ways; and in the end it has begun.
func TestOneBeginning(t *testing.T) {
	for seed := range uint64(3000) {
		random := rand.New(rand.NewPCG(seed, 0))
		members := []protocols.NodeID{1, 2, 3, 4}[:2+random.IntN(3)]
		nodes := map[protocols.NodeID]*founder{}
		heard := map[protocols.NodeID]map[protocols.NodeID]Founding{}
		disks := uint64(0)
		replace := func(id protocols.NodeID) {
			disks++
			nodes[id] = &founder{config: Config{Self: id}, members: members, past: past{label: &paper{}, known: Founding{Disk: disks}}}
			heard[id] = map[protocols.NodeID]Founding{}
		}
		for _, id := range members {
			replace(id)
		}
		for step := 0; ; step++ {
			if step > 100_000 {
				t.Fatalf("seed %d: the cluster does not begin", seed)
			}
			id, other := members[random.IntN(len(members))], members[random.IntN(len(members))]
			if step < 200 && random.IntN(40) == 0 {
				replace(id)
			}
			if id != other {
				heard[id][other] = nodes[other].now()
			}
			if len(heard[id]) == len(members)-1 && !nodes[id].known.Begun {
				if err := nodes[id].decide(heard[id]); err != nil {
					t.Fatal(err)
				}
				clear(heard[id])
			}
			begun := 0
			for _, n := range nodes {
				if !n.known.Begun {
					continue
				}
				begun++
				if !maps.Equal(n.known.Founders, nodes[id].known.Founders) && nodes[id].known.Begun {
					t.Fatalf("seed %d: two beginnings: %v and %v", seed, n.known, nodes[id].known)
				}
			}
			if begun == len(members) && step >= 200 {
				break
			}
		}
	}
}

// TestFound: a cluster begins when all its members have been up, and whoever comes with another
// disk afterwards is told how it began, and is not among its founders.
func TestFound(t *testing.T) {
	const size = 3
	listeners, labels := map[protocols.NodeID]net.Listener{}, map[protocols.NodeID]*paper{}
	var members []protocols.NodeID
	for id := protocols.NodeID(1); id <= size; id++ {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { listener.Close() })
		listeners[id], labels[id], members = listener, &paper{}, append(members, id)
	}
	found := func(ctx context.Context, id protocols.NodeID) (Founding, error) {
		peers := map[protocols.NodeID]string{}
		for other, listener := range listeners {
			if other != id {
				peers[other] = listener.Addr().String()
			}
		}
		config := Config{Cluster: "test", Format: "none", Self: id, Peers: peers, Listener: listeners[id], Limits: Limits{Handshake: 200 * time.Millisecond}, Label: labels[id]}
		return Found(ctx, config, members)
	}
	// serve answers as a node does that runs, until stop is called.
	serve := func(id protocols.NodeID, begun Founding) (stop func()) {
		listener := listeners[id].(*net.TCPListener)
		over := make(chan struct{})
		go func() {
			defer close(over)
			for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
				(&Config{Cluster: "test", Format: "none", Self: id, Peers: map[protocols.NodeID]string{1: "", 2: "", 3: ""}}).identify(conn, func(hello) Founding { return begun })
				conn.Close()
			}
		}()
		return func() {
			listener.SetDeadline(time.Unix(1, 0))
			<-over
			listener.SetDeadline(time.Time{})
		}
	}
	stops := map[protocols.NodeID]func(){}
	together := func(ctx context.Context, ids ...protocols.NodeID) map[protocols.NodeID]Founding {
		var all sync.WaitGroup
		var mu sync.Mutex
		begun := map[protocols.NodeID]Founding{}
		for _, id := range ids {
			all.Go(func() {
				if f, err := found(ctx, id); err == nil {
					mu.Lock()
					defer mu.Unlock()
					stops[id] = serve(id, f)
					begun[id] = f
				}
			})
		}
		all.Wait()
		return begun
	}
	short, cancel := context.WithTimeout(t.Context(), 500*time.Millisecond)
	defer cancel()
	if begun := together(short, 1, 2); len(begun) != 0 {
		t.Fatalf("without node 3 it began: %v", begun)
	}
	busy, calm := context.WithCancel(t.Context())
	var strangers sync.WaitGroup
	for _, listener := range listeners {
		strangers.Go(func() { // they come at any moment, also when the node is done
			for busy.Err() == nil {
				if conn, err := net.Dial("tcp", listener.Addr().String()); err == nil {
					conn.Close()
				}
			}
		})
	}
	begun := together(t.Context(), members...)
	calm()
	strangers.Wait()
	for id, f := range begun {
		if !f.Begun || f.serial(id) != 0 || f.cluster() != begun[1].cluster() || !slices.Equal(f.Members(), members) {
			t.Errorf("node %d: %+v", id, f)
		}
	}
	before := begun[2]
	first := labels[2].text
	labels[2] = &paper{}
	stops[2]()
	after, err := found(t.Context(), 2)
	if err != nil || after.cluster() != before.cluster() || after.serial(2) == 0 || after.Disk == before.Disk {
		t.Errorf("with a new disk node 2 has %+v, %v; before %+v", after, err, before)
	}
	// Node 1 has met a life of node 2 of which the first label does not know.
	labels[2] = &paper{text: first}
	stops[1]()
	told := begun[1]
	told.known = memory{{Life: 7, Disk: before.Disk}}
	stops[1] = serve(1, told)
	if older, err := found(t.Context(), 2); err != nil || older.serial(2) == 0 {
		t.Errorf("with an older copy of its disk node 2 has %+v, %v", older, err)
	}
	told.known[0].Life = before.Lives[0].Number
	stops[1]()
	labels[2] = &paper{text: first}
	stops[1] = serve(1, told)
	if same, err := found(t.Context(), 2); err != nil || same.serial(2) != 0 || same.Lives[0].Number != told.known[0].Life {
		t.Errorf("with its own disk node 2 has %+v, %v", same, err)
	}
	// What it did with another disk concerns this one not.
	told.known = memory{{Life: 7, Disk: before.Disk + 1}}
	stops[1]()
	stops[1] = serve(1, told)
	if same, err := found(t.Context(), 2); err != nil || same.serial(2) != 0 {
		t.Errorf("of a life with another disk node 2 makes %+v, %v", same, err)
	}
	// Nobody has to know where those were that are gone.
	told.Nodes = []protocols.NodeID{2, 3, 9}
	stops[1]()
	stops[1] = serve(1, told)
	if same, err := found(t.Context(), 2); err != nil || !slices.Equal(same.Gone(2, map[protocols.NodeID]string{1: "here"}), []protocols.NodeID{3, 9}) {
		t.Errorf("node 2 does not know who is gone: %+v, %v", same, err)
	}
}

// TestUnnamed: a node finds out that its configuration lacks a peer which others have.
func TestUnnamed(t *testing.T) {
	f := &founder{config: Config{Self: 2, Peers: map[protocols.NodeID]string{1: "here"}}}
	answers := map[protocols.NodeID]Founding{1: {told: []protocols.NodeID{1, 2, 3}}}
	if nodes := f.unnamed(answers); !slices.Equal(nodes, []protocols.NodeID{3}) {
		t.Errorf("node 2 does not name %v", nodes)
	}
	f.config.Peers[3] = "there"
	if nodes := f.unnamed(answers); len(nodes) > 0 {
		t.Errorf("node 2 names all, and yet not %v", nodes)
	}
}

// TestRolledBackDisk: a disk has forgotten what peers know of it if they know of a life that it
// does not, or of more writes than it had when that ended.
func TestOlderCopies(t *testing.T) {
	const disk = 5
	lives := []life{{1, 0}, {2, 100}, {3, 200}}
	for name, c := range map[string]struct {
		known met
		want  bool
	}{
		"nothing":                   {met{}, false},
		"all of this life":          {met{3, disk, 250}, false},
		"more than there is":        {met{3, disk, 251}, true},
		"all of the life before":    {met{2, disk, 200}, false},
		"more of the life before":   {met{2, disk, 201}, true},
		"another life":              {met{4, disk, 0}, true},
		"another life, other disk":  {met{4, disk + 1, 900}, false},
		"the first life, cut short": {met{1, disk, 101}, true},
	} {
		label := &paper{forced: 250}
		running := past{label: label, known: Founding{Disk: disk, Lives: lives}}
		if err := running.recall(memory{{}, c.known}, label.Forced()); (err != nil) != c.want {
			t.Errorf("%s: while it runs: %v", name, err)
		}
		// The same after one more start, which can count only when the disk has been read.
		starting := past{label: label, known: Founding{Disk: disk, Lives: append(slices.Clone(lives), life{9, notCounted})}}
		starting.claim(memory{c.known})
		if err := errors.Join(starting.recall(memory{c.known}, notCounted), starting.begin(false)); (err != nil) != c.want {
			t.Errorf("%s: when it starts: %v", name, err)
		}
	} // What the disk says itself is enough if nobody else can tell.
	for _, c := range []struct {
		lives  []life
		forced uint64
		want   bool
	}{{lives, 200, false}, {lives, 199, true}, {lives[:1], 0, true}, {nil, 0, false}} {
		alone := past{label: &paper{forced: c.forced}, known: Founding{Disk: disk, Lives: append(slices.Clone(c.lives), life{9, notCounted})}}
		if err := alone.begin(false); errors.Is(err, ErrOlderCopy) != c.want {
			t.Errorf("%d writes are left after the lives %v: %v", c.forced, c.lives, err)
		}
	}
}
