package zkmodel

import (
	"fmt"
	"testing"
	"time"

	"quorumlab/checker/faultlog"
	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/tree"
	"quorumlab/sim"
)

// newThreeVoters returns a checker for three voters, and the first of them. /zookeeper/config lists them
// at zxid 1, and session 1 may change it.
func newThreeVoters() (*Checker, *server) {
	t := transaction{state: newState(), zxid: 1}
	t.putSession(session{id: 1, identities: []tree.Identity{{Scheme: "super"}}})
	text := ""
	for id := 1; id <= 3; id++ {
		text += fmt.Sprintf("server.%d=s%d:2888:3888:participant;s%d:2181\n", id, id, id)
	}
	t.writeConfig(&tree.Operation{Data: text})
	c := &Checker{setup: &sim.Setup{}, faults: &faultlog.FaultTracker{}, step: &sim.Step{}, servers: make([]server, 3)}
	c.history = []outcome{{state: newState()}, {state: t.state}}
	c.servers[0] = server{zxid: 1, node: &zookeeper.Server{
		Members: []protocols.NodeID{1, 2, 3}, Options: zookeeper.Options{ReconfigEnabled: true, Specs: make([]zookeeper.ServerSpec, 3)},
	}}
	for i := range c.servers {
		c.servers[i].leader = 1
		c.servers[i].zxid = 1
	}
	return c, &c.servers[0]
}

func TestReconfigIsRefusedOnlyForAReason(t *testing.T) {
	removal := zookeeper.ReconfigRequest{Leaving: "3", FromVersion: -1}
	newPort := zookeeper.ReconfigRequest{Joining: "server.3=s3:2888:3888;s3:2182", FromVersion: -1}
	addition := zookeeper.ReconfigRequest{Joining: "server.4=s4:2888:3888;s4:2181", FromVersion: -1}
	outdated := zookeeper.ReconfigRequest{Leaving: "3", FromVersion: 7}
	for _, test := range []struct {
		name    string
		change  zookeeper.ReconfigRequest
		others  []*request
		members []protocols.NodeID
		calm    time.Duration
		code    tree.Code
		isRight bool
	}{
		{name: "new voters lack a quorum", change: removal, code: tree.NewConfigNoQuorum, isRight: true},
		{name: "all voters have long been there", change: removal, calm: time.Hour, code: tree.NewConfigNoQuorum},
		{name: "a new voter is no server", change: addition, calm: time.Hour, code: tree.NewConfigNoQuorum, isRight: true},
		{name: "the protocol is busy", change: removal, code: tree.ReconfigInProgress, isRight: true},
		{name: "the same voters need no new quorum", change: newPort, code: tree.NewConfigNoQuorum},
		{name: "no other change", change: newPort, code: tree.ReconfigInProgress},
		{name: "no other change, wrong version", change: outdated, code: tree.ReconfigInProgress},
		{name: "another change is applied", change: newPort, others: []*request{{zxid: 1}}, code: tree.ReconfigInProgress},
		{name: "another change is not applied", change: newPort, others: []*request{{zxid: 2}}, code: tree.ReconfigInProgress, isRight: true},
		{name: "another change is requested", change: outdated, others: []*request{{}}, code: tree.ReconfigInProgress, isRight: true},
		{name: "another change was lost long ago", change: outdated, others: []*request{{}}, calm: time.Hour, code: tree.ReconfigInProgress},
		{name: "the protocol has had no reason to be busy", change: removal, calm: time.Hour, code: tree.ReconfigInProgress},
		{name: "the znode is out of date", change: newPort, members: []protocols.NodeID{1, 2}, code: tree.ReconfigInProgress, isRight: true},
		{name: "success without the log", change: newPort, code: tree.OK},
	} {
		c, s := newThreeVoters()
		c.calmTime = test.calm
		if test.members != nil {
			s.node.Members = test.members
		}
		r := &request{Reconfig: test.change, oldestZxid: 1}
		c.reconfigs = append(test.others, r)
		if want := c.reconfigRefusal(s, &connection{session: 1}, r, test.code); (want == test.code) != test.isRight {
			t.Errorf("%s: the server answers %s, and the model %s", test.name, describeCode(test.code), describeCode(want))
		}
	}
}

func TestOnlyAnAbsentVoterExplainsALackOfQuorum(t *testing.T) {
	for name, test := range map[string]struct {
		third    server
		voters   []protocols.NodeID
		isMissed bool
	}{
		"down":             {server{}, []protocols.NodeID{1, 3}, true},
		"behind":           {server{leader: 1}, []protocols.NodeID{1, 3}, true},
		"without a leader": {server{zxid: 1}, []protocols.NodeID{1, 3}, true},
		"down, and leaves": {server{}, []protocols.NodeID{1, 2}, false},
	} {
		c, _ := newThreeVoters()
		c.calmTime = time.Hour
		c.servers[2] = test.third
		if got := c.mayMissVoter(1, test.voters); got != test.isMissed {
			t.Errorf("%s: the result is %t", name, got)
		}
	}
}

func TestLeaderMustNotAwaitAChangeForEver(t *testing.T) {
	for name, test := range map[string]struct {
		isDisturbed bool
		next        uint64
		isViolated  bool
	}{
		"the same change": {next: 1, isViolated: true},
		"after a fault":   {next: 1, isDisturbed: true},
		"another change":  {next: 2},
		"no change":       {next: 0},
	} {
		c, s := newThreeVoters()
		c.setup.Names = []string{"s1", "s2", "s3"}
		s.id = 1
		s.node.Reconfig.Request = 1
		c.checkChangeIsTimely(s)
		c.calmTime += time.Hour
		if test.isDisturbed {
			c.disturb()
		}
		s.node.Reconfig.Request = test.next
		c.checkChangeIsTimely(s)
		if c.stopped != test.isViolated {
			t.Errorf("%s: the verdict is %v", name, c.result)
		}
	}
}
