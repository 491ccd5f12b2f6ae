package sim_test

import (
	"testing"
	"time"

	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/sim"
)

// TestHolds checks which of the messages a, b and c arrive when, under each variant of a hold that
// ends at 1s.
func TestHolds(t *testing.T) {
	pairs := network.OneWay(1, 2)
	for name, test := range map[string]struct {
		kind protocols.LinkKind
		hold sim.Fault
		want []string
	}{
		"later datagrams overtake": {protocols.Datagram, sim.Fault{Count: 1}, []string{"110ms n2<n1 b", "210ms n2<n1 c", "1s n2<n1 a"}},
		"a stream keeps its order": {protocols.Stream, sim.Fault{Count: 1}, []string{"1s n2<n1 a", "1s n2<n1 b", "1s n2<n1 c"}},
		"other types pass":         {protocols.Datagram, sim.Fault{Message: "Vote"}, []string{"10ms n2<n1 a", "110ms n2<n1 b", "210ms n2<n1 c"}},
		"late duplicates": {protocols.Datagram, sim.Fault{Count: 2, Copy: true}, []string{
			"10ms n2<n1 a", "110ms n2<n1 b", "210ms n2<n1 c", "1s n2<n1 a", "1s n2<n1 b",
		}},
	} {
		t.Run(name, func(t *testing.T) {
			s := newScene(t, 2, test.kind)
			for i, text := range []string{"a", "b", "c"} {
				s.do(time.Duration(i)*100*ms, 1, say(2, text))
			}
			s.boot()
			test.hold.Kind, test.hold.Pairs = sim.HoldLinks, pairs
			s.injectAt(0, test.hold)
			s.injectAt(time.Second, sim.Fault{Kind: sim.ReleaseLinks, Pairs: pairs})
			s.saw(2*time.Second, test.want...)
		})
	}
}

// TestHeldMessagesAndRestarts checks that a held datagram reaches the receiver's next incarnation,
// whereas a stream loses its held messages when it breaks.
func TestHeldMessagesAndRestarts(t *testing.T) {
	pairs := network.OneWay(1, 2)
	for kind, want := range map[protocols.LinkKind]int{protocols.Datagram: 1, protocols.Stream: 0} {
		s := newScene(t, 2, kind)
		s.do(0, 1, say(2, "a"))
		s.boot()
		s.injectAt(0, sim.Fault{Kind: sim.HoldLinks, Pairs: pairs})
		s.injectAt(100*ms, sim.Fault{Kind: sim.CrashNode, Node: 2})
		s.injectAt(200*ms, sim.Fault{Kind: sim.RestartNode, Node: 2})
		s.injectAt(time.Second, sim.Fault{Kind: sim.ReleaseLinks, Pairs: pairs})
		var received receiveCounter
		s.Watch(&received)
		if _, err := s.RunUntil(2*time.Second, nil); err != nil || int(received) != want {
			t.Errorf("%s: %d messages arrive, want %d (%v)", kind, received, want, err)
		}
	}
}

// receiveCounter counts the messages that nodes receive.
type receiveCounter int

func (c *receiveCounter) Observe(_ *sim.World, step *sim.Step) {
	if _, is := step.Event.(protocols.Received); is {
		*c++
	}
}
