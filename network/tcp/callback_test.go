package tcp

import (
	"slices"
	"strings"
	"testing"
	"time"

	"quorumlab/protocols"
)

// withAnonymousCallers is like withDriver, but the callers do not log in.
func withAnonymousCallers(t *testing.T, test func(f *fixture)) {
	t.Helper()
	withFixture(t, func(f *fixture) {
		f.callersAreAnonymous = true
		f.start()
		test(f)
	})
}

// call is like greet for a hello with a secret.
func (f *fixture) call(from protocols.NodeID, processID uint64, s secret) *peerEnd {
	return f.open().write(hello{
		VersionLow: ProtocolVersion, VersionHigh: ProtocolVersion, From: from, To: 2, Cluster: "test",
		ProcessID: processID, IsProbe: processID == 0, Secret: s,
	}.encode())
}

// nextCallback waits until the driver calls back at the given address.
func (f *fixture) nextCallback(address string) *peerEnd {
	f.t.Helper()
	p := <-f.dials
	expect(f, "the dialed address", p.address, address)
	expect(f, "whether it is a callback", readAs[hello](p).IsCallback, true)
	return p
}

// vouch answers a callback with one open call.
func (p *peerEnd) vouch(s secret) { p.write(callbackReply{[]secretHash{s.hash()}}.encode()) }

func (p *peerEnd) expectRefusal(code byte, text string) {
	p.f.t.Helper()
	if refused := readAs[*refusal](p); refused.Code != code || !strings.Contains(refused.Text, text) {
		p.f.t.Fatalf("the refusal is %d, %q; want %d, %q", refused.Code, refused.Text, code, text)
	}
	p.expectClosedAfter(0)
}

func TestOutsiderGetsNoAnswerAndBreaksNoConnection(t *testing.T) {
	for cause, answer := range map[string]func(p *peerEnd){
		"is not the caller":      func(p *peerEnd) { p.vouch(secret{1}) },
		"this is node 9":         func(p *peerEnd) { p.write((&refusal{Code: refuseNode, Text: "this is node 9"}).encode()) },
		"not a quorumlab node":   func(p *peerEnd) { p.write(hello{IsCallback: true}.encode()) },
		"address one: EOF":       func(p *peerEnd) { p.disconnect() },
		"address one: nothing a": func(*peerEnd) {},
	} {
		for processID, code := range map[uint64]byte{0: refuseDuplicateID, firstProcess: refuseUnverified, secondProcess: refuseDuplicateID} {
			withAnonymousCallers(t, func(f *fixture) {
				peer := f.call(1, firstProcess, secret{1})
				f.nextCallback("one").vouch(secret{1})
				peer.confirm()
				outsider := f.call(1, processID, secret{2})
				answer(f.nextCallback("one"))
				outsider.expectRefusal(code, cause)
				peer.send("a")
				f.expectEvents("1:a")
			})
		}
	}
}

func TestCallIsConfirmedOnlyToItsAddresseeAndUntilItsAnswer(t *testing.T) {
	withAnonymousCallers(t, func(f *fixture) {
		ask := func(from protocols.NodeID) *peerEnd {
			return f.open().write(hello{VersionLow: ProtocolVersion, VersionHigh: ProtocolVersion, From: from, To: 2, Cluster: "test", IsCallback: true}.encode())
		}
		f.send(1, "a")
		dial := <-f.dials
		want := []secretHash{readAs[hello](dial).Secret.hash()}
		expect(f, "whether the call is confirmed", slices.Equal(readAs[callbackReply](ask(1)).Calls, want), true)
		ask(3).expectRefusal(refuseNode, "is not the caller")
		dial.accept()
		ask(1).expectRefusal(refuseNode, "is not the caller")
		expect(f, "the number of further dials", len(f.dials), 0)
	})
}

func TestFloodCausesFewCallbacksAndKeepsNoPeerOut(t *testing.T) {
	withAnonymousCallers(t, func(f *fixture) {
		callbacks := 0
		for range 1000 {
			outsider := f.call(1, secondProcess, secret{2})
			for advance(time.Millisecond); len(f.dials) > 0; callbacks++ {
				f.nextCallback("one").disconnect()
			}
			outsider.disconnect()
		}
		if limit := callbackBurst + int(time.Second/callbackInterval); callbacks > limit {
			t.Errorf("%d callbacks in a second, want at most %d", callbacks, limit)
		}
		outsider, peer := f.call(1, secondProcess, secret{2}), f.call(1, firstProcess, secret{1})
		if took := timeOf(func() { f.nextCallback("one").vouch(secret{1}) }); took > callbackInterval {
			t.Errorf("the peer has waited for %v", took)
		}
		outsider.expectRefusal(refuseUnverified, "is not the caller")
		peer.confirm()
	})
}

// The answer to a callback may have been made before the secret of a later caller.
func TestCallerWaitsForACallbackOfItsOwn(t *testing.T) {
	withAnonymousCallers(t, func(f *fixture) {
		abandoned := f.call(1, firstProcess, secret{1})
		first := f.nextCallback("one")
		abandoned.disconnect()
		peer := f.call(1, firstProcess, secret{2})
		expect(f, "the number of simultaneous callbacks", len(f.dials), 0)
		first.vouch(secret{1})
		f.nextCallback("one").vouch(secret{2})
		peer.confirm()
	})
}

func TestUnknownCallerNeedsAnAddressThatAPeerNames(t *testing.T) {
	withFixture(t, func(f *fixture) {
		f.callersAreAnonymous, f.config.AdmitsUnknown = true, true
		f.config.Peers = map[protocols.NodeID]string{1: "one"}
		f.config.NamedPeers = func() map[protocols.NodeID]string { return map[protocols.NodeID]string{5: "five"} }
		f.start()
		f.call(4, firstProcess, secret{4}).expectRefusal(refuseNode, "has no address for node 4")
		f.nextDial().write(probeReply{Named: map[protocols.NodeID]string{4: "four"}}.encode())
		for id, address := range map[protocols.NodeID]string{4: "four", 5: "five"} {
			caller := f.call(id, firstProcess, secret{1})
			f.nextCallback(address).vouch(secret{1})
			caller.confirm().disconnect()
		}
		advance(2 * namesLifetime)
		f.call(4, firstProcess, secret{4}).expectRefusal(refuseNode, "has no address for node 4")
	})
}
