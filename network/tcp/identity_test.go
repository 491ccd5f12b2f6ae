package tcp

import (
	"context"
	"errors"
	"io"
	"testing"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/bootstrap"
)

// ourLabel is the label of node 2 in a cluster that has been formed.
var ourLabel = bootstrap.Label{Serial: 1, Complete: true, InitialDisks: []bootstrap.InitialDisk{{Node: 2, Serial: 1}}}

// theirs is the identity of another cluster.
const theirs bootstrap.Identity = 20

// withMember runs a test whose driver belongs to a cluster, and has started without reaching a peer.
func withMember(t *testing.T, test func(f *fixture, ours bootstrap.Identity)) {
	withFixture(t, func(f *fixture) {
		f.disk.content.Label = ourLabel
		f.peersAreDown.Store(true)
		expect(f, "the error of Bootstrap", <-f.bootstrap(f.t.Context()), nil)
		f.peersAreDown.Store(false)
		test(f, ourLabel.Identity())
	})
}

func TestForeignNodeIsRefusedAndDisplacesNobody(t *testing.T) {
	withMember(t, func(f *fixture, ours bootstrap.Identity) {
		go io.Copy(io.Discard, f.greetFrom(ours, 3, firstProcess).confirm())
		for _, processID := range []uint64{0, secondProcess} {
			refused := readAs[*refusal](f.greetFrom(theirs, 3, processID))
			expect(f, "the refusal", *refused, refusal{Code: refuseCluster, Text: refused.Text, Identity: ours})
		}
		expect(f, "the refusal of an empty node", readAs[*refusal](f.greetFrom(bootstrap.Unformed, 3, secondProcess)).Code, refuseDuplicateID)
		f.expectOpenConns(1)
	})
}

func TestEmptyForeignNodeDoesNotKeepOutAMember(t *testing.T) {
	withMember(t, func(f *fixture, ours bootstrap.Identity) {
		foreign := f.greetFrom(bootstrap.Unformed, 3, secondProcess).confirm()
		expect(f, "DuplicateID", readAs[probeReply](f.greetFrom(ours, 3, 0)).DuplicateID, false)
		f.greetFrom(ours, 3, firstProcess).confirm()
		foreign.expectClosedAfter(0)
	})
}

func TestForeignNodeOfAnOlderVersionIsDroppedAfterItsHello(t *testing.T) {
	withMember(t, func(f *fixture, _ bootstrap.Identity) {
		encoded, err := f.config.Codec.AppendCanonical(nil, bootstrap.Hello{Round: 1, Complete: true, InitialDisks: []bootstrap.InitialDisk{{Node: 3, Serial: 9}}})
		expect(f, "the error of the codec", err, nil)
		f.connect(3).write(append([]byte{0, 0, 0, byte(len(encoded))}, encoded...)).expectClosedAfter(0)
	})
}

func TestOnlyItsOwnClusterStopsANode(t *testing.T) {
	withMember(t, func(f *fixture, ours bootstrap.Identity) {
		for _, reporter := range []bootstrap.Identity{theirs, bootstrap.Unformed, bootstrap.Unstated, ours} {
			expect(f, "whether the node runs", f.driver.Inspect(f.t.Context(), func(protocols.Node, time.Duration) {}), true)
			f.send(3, "a")
			f.nextDial().write((&refusal{Code: refuseDuplicateID, Identity: reporter}).encode())
		}
		<-f.driver.Done()
		expect(f, "whether the error is ErrDuplicateID", errors.Is(f.driver.Close(), ErrDuplicateID), true)
	})
}

func TestGrownClusterCallsItsAbsentNodes(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.disk.content.Label, f.config.AdmitsUnknown = ourLabel, true
		f.peersAreDown.Store(true)
		expect(f, "the error of Bootstrap", <-f.bootstrap(f.t.Context()), nil)
		f.peersAreDown.Store(false)
		expect(f, "the time until the call", timeOf(func() { expect(f, "the caller", readAs[hello](<-f.dials).Identity, ourLabel.Identity()) }), bootstrap.CallInterval)
	})
}

func TestEmptyNodeNeitherAnswersNorRivalsACluster(t *testing.T) {
	withFixture(t, func(f *fixture) {
		ctx, cancel := context.WithTimeout(f.t.Context(), time.Minute)
		defer cancel()
		f.config.Peers, f.config.AdmitsUnknown = nil, true
		result := inBackground(func() (err error) {
			f.driver, err = Bootstrap(ctx, f.config, []protocols.NodeID{2}, f.newNode)
			return err
		})
		for _, caller := range []bootstrap.Identity{theirs, bootstrap.Unstated} {
			expect(f, "the refusal", readAs[*refusal](f.greetFrom(caller, 3, firstProcess)).Code, refuseCluster)
		}
		expect(f, "the error of Bootstrap", <-result, context.DeadlineExceeded)
	})
}

func TestProbeReplyNamesOnlyLinkedNodesOfTheCluster(t *testing.T) {
	withMember(t, func(f *fixture, ours bootstrap.Identity) {
		for identity, want := range map[bootstrap.Identity]int{bootstrap.Unformed: 0, ours: 1} {
			peer := f.greetFrom(identity, 3, firstProcess).confirm()
			go io.Copy(io.Discard, peer)
			expect(f, "the number of linked nodes", len(readAs[probeReply](f.greetFrom(ours, 3, 0)).Linked), want)
			peer.disconnect()
		}
	})
}

// Nodes 1 and 2 are new, and their files give node 3 the address of a server whose own node 2 is restarting.
func TestEmptyNodeWaitsWhileItsEmptyPeerIsAnImpostor(t *testing.T) {
	withFixture(t, func(f *fixture) {
		ctx, cancel := context.WithCancel(f.t.Context())
		result := inBackground(func() (err error) {
			f.driver, err = Bootstrap(ctx, f.config, []protocols.NodeID{1, 2, 3}, f.newNode)
			return err
		})
		replies := map[protocols.NodeID]probeReply{1: {Identity: bootstrap.Unformed}, 3: {Identity: theirs, Linked: []protocols.NodeID{1}}}
		for range 3 * len(replies) {
			dial := <-f.dials
			h := readAs[hello](dial)
			expect(f, "IsProbe", h.IsProbe, true)
			dial.write(replies[h.To].encode())
		}
		cancel()
		<-result
	})
}
