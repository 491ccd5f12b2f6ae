package tcp

import (
	"context"
	"errors"
	"net"
	"testing"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/bootstrap"
)

// bootstrap calls Bootstrap in the background, for a cluster of nodes 2 and 3.
func (f *fixture) bootstrap(ctx context.Context) <-chan error {
	delete(f.config.Peers, 1)
	return inBackground(func() (err error) {
		f.driver, err = Bootstrap(ctx, f.config, []protocols.NodeID{2, 3}, f.newNode)
		return err
	})
}

func (f *fixture) newNode(_, _ []protocols.NodeID) (protocols.Node, error) { return f, nil }

func TestStartWaitsUntilTheIDIsUnique(t *testing.T) {
	for _, otherProcessEnds := range []bool{true, false} {
		withFixture(t, func(f *fixture) {
			ctx, cancel := context.WithCancel(f.t.Context())
			defer cancel()
			result := f.bootstrap(ctx)
			p := f.greetFrom(bootstrap.Unformed, 3, firstProcess)
			welcomed := inBackground(func() error {
				_, err := readHandshake(p, false)
				return err
			})
			expect(f, "the nodes in a probe's reply", len(readAs[probeReply](f.greetFrom(bootstrap.Unformed, 3, 0)).Nodes), 2)
			for range 3 {
				probe := <-f.dials
				expect(f, "IsProbe", readAs[hello](probe).IsProbe, true)
				probe.write(probeReply{DuplicateID: true}.encode()).expectClosedAfter(0)
			}
			expect(f, "the number of answers to the peer", len(welcomed), 0)
			if otherProcessEnds {
				f.nextDial().write(probeReply{}.encode())
				expect(f, "the error of the peer's handshake", <-welcomed, nil)
				if len(f.dials) > 0 { // The handshake of the peer has canceled this dial.
					<-f.dials
				}
				p.expectClosedAfter(f.config.Limits.HandshakeTimeout) // The wait does not count.
				// A node that has not voted yet has no reason to stop.
				f.nextDial().write((&refusal{Code: refuseDuplicateID}).encode())
			}
			cancel()
			expect(f, "the time to stop", timeOf(func() { expect(f, "the error", <-result, context.Canceled) }), 0)
		})
	}
}

func TestBootstrapReturnsTheErrorOfTheFactory(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.config.Peers = nil
		want := errors.New("invalid members")
		_, err := Bootstrap(f.t.Context(), f.config, []protocols.NodeID{2}, func(_, _ []protocols.NodeID) (protocols.Node, error) { return nil, want })
		expect(f, "the error", err, want)
	})
}

// bootstrapWithPeer starts the fixture's driver together with one for node 3, which it returns.
func (f *fixture) bootstrapWithPeer() *Driver {
	dialerOf := func(l *pipeListener) func(context.Context, string) (net.Conn, error) {
		return func(ctx context.Context, _ string) (net.Conn, error) {
			near, far := net.Pipe()
			select {
			case l.conns <- far:
				return near, nil
			case <-ctx.Done():
				return nil, ctx.Err()
			}
		}
	}
	listener := &pipeListener{conns: make(chan net.Conn), closed: make(chan struct{})}
	config, node := f.config, &fixture{events: make(chan string, 100)}
	config.Self, config.Peers, config.Disk, config.Listener = 3, map[protocols.NodeID]string{2: "two"}, &manualDisk{}, listener
	config.Dial, f.config.Dial = dialerOf(&f.listener), dialerOf(listener)
	started := f.bootstrap(f.t.Context())
	other, err := Bootstrap(f.t.Context(), config, []protocols.NodeID{2, 3}, node.newNode)
	expect(f, "the error of Bootstrap", errors.Join(err, <-started), nil)
	return other
}

func TestStopWaitsBrieflyForTheLabel(t *testing.T) {
	for _, delay := range []time.Duration{maxLabelWait / 2, time.Hour} {
		withFixture(t, func(f *fixture) {
			other := f.bootstrapWithPeer()
			defer other.Close()
			for _, effect := range []protocols.Effect{
				protocols.Persist{Mark: 1, Writes: []protocols.Write{protocols.Append{Record: "promise"}}},
				protocols.Send{To: 2, Message: "a"},
			} {
				other.Request(f.t.Context(), 1, 1, protocols.Effects{effect})
				advance(time.Second)
			}
			f.expectEvents("3:a")
			f.disk.delay = delay
			closed := inBackground(f.driver.Close)
			late := f.emit()
			expect(f, "the time to stop", timeOf(func() { <-closed }), min(delay, maxLabelWait))
			expect(f, "the error of a request during the stop", (<-late).Err, ErrStopped)
			f.expectEvents()
		})
	}
}

func TestProbeWaitsBrieflyForSilentPeers(t *testing.T) {
	withDriver(t, func(f *fixture) {
		probe := func() int { return len(f.driver.probePeers(f.t.Context(), f.config.Peers)) }
		for roundTrip, want := range map[time.Duration]time.Duration{0: minStragglerWait, 400 * time.Millisecond: 800 * time.Millisecond} {
			replies := inBackground(probe)
			advance(roundTrip)
			f.nextDial().write(probeReply{}.encode())
			f.nextDial().expectClosedAfter(want)
			expect(f, "the number of replies", <-replies, 1)
		}
		expect(f, "the wait for silent peers", timeOf(func() { probe() }), f.config.Limits.HandshakeTimeout)
		f.peersAreDown.Store(true)
		expect(f, "the wait for peers that are down", timeOf(func() { probe() }), 0)
	})
}

// The log may make a node send to a former member that is no longer in its configuration.
func TestFormerNodeIsAnUnreachablePeer(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.disk.content.Label = bootstrap.Label{
			Serial: 1, Complete: true, Nodes: []protocols.NodeID{1, 2, 3},
			InitialDisks: []bootstrap.InitialDisk{{Node: 2, Serial: 1}},
		}
		f.peersAreDown.Store(true)
		expect(f, "the error of Bootstrap", <-f.bootstrap(f.t.Context()), nil)
		f.peersAreDown.Store(false)
		f.send(1, "a")
		f.expectEvents("1:-")
	})
}
