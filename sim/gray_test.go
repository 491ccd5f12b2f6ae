package sim_test

import (
	"strings"
	"testing"
	"time"

	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/sim"
)

func TestHungDiskCompletesNothingUntilItRecovers(t *testing.T) {
	s := newScene(t, 1, protocols.Stream)
	s.do(0, 1, write("a"))
	s.do(30*ms, 1, write("b"))
	s.boot()
	s.injectAt(5*ms, sim.Fault{Kind: sim.HangDisk, Node: 1, On: true})
	s.saw(time.Minute)
	s.injectAt(time.Minute, sim.Fault{Kind: sim.HangDisk, Node: 1})
	s.saw(time.Hour, "1m0.01s n1 persisted 1", "1m0.02s n1 persisted 2")
}

// large is a message above the MTU that setMTU is given in these tests.
var large = strings.Repeat("x", 300)

func setMTU(bytes uint64) sim.Fault {
	return sim.Fault{
		Kind: sim.SetLinks, Pairs: []network.Pair{{From: 1, To: 2}},
		Conditions: network.Conditions{Delay: network.UniformDelay(10*ms, 10*ms), MTU: bytes},
	}
}

// mtuScene has n1 send a small, a large and a small message, and n2 a large one.
func mtuScene(t *testing.T, kind protocols.LinkKind) *scene {
	s := newScene(t, 2, kind)
	s.do(1*ms, 1, say(2, "a"))
	s.do(2*ms, 1, say(2, large))
	s.do(3*ms, 1, say(2, "b"))
	s.do(20*ms, 2, say(1, large))
	s.do(300*ms, 1, say(2, "c"))
	s.boot()
	s.injectAt(0, setMTU(200))
	return s
}

func TestMTULosesLargeDatagrams(t *testing.T) {
	s := mtuScene(t, protocols.Datagram)
	s.saw(time.Second, "11ms n2<n1 a", "13ms n2<n1 b", "30ms n1<n2 "+large, "310ms n2<n1 c")
}

func TestMTUBlocksAStreamUntilItBreaks(t *testing.T) {
	s := mtuScene(t, protocols.Stream)
	s.saw(time.Second, "11ms n2<n1 a", "30ms n1<n2 "+large, "217ms n2<n1 broken", "217ms n1<n2 broken", "310ms n2<n1 c")
}

func TestRaisedMTUUnblocksAStream(t *testing.T) {
	s := mtuScene(t, protocols.Stream)
	s.saw(100*ms, "11ms n2<n1 a", "30ms n1<n2 "+large)
	s.injectAt(100*ms, setMTU(0))
	s.saw(time.Second, "110ms n2<n1 "+large, "110ms n2<n1 b", "310ms n2<n1 c")
}

func TestCrashDoesNotCarryALargeMessageAcross(t *testing.T) {
	s := mtuScene(t, protocols.Stream)
	s.saw(100*ms, "11ms n2<n1 a", "30ms n1<n2 "+large)
	s.injectAt(100*ms, sim.Fault{Kind: sim.CrashNode, Node: 1})
	s.saw(250*ms, "100ms n1 stopped", "105ms n2<n1 broken")
}
