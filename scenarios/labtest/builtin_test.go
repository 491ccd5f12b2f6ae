package labtest_test

import (
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/paxoscommit"
	"quorumlab/protocols/commit/threepc"
	"quorumlab/protocols/commit/twopc"
	"quorumlab/protocols/paxos"
	"quorumlab/protocols/primarybackup"
	"quorumlab/protocols/quorumstore"
	"quorumlab/protocols/raft"
	"quorumlab/protocols/zab"
	"quorumlab/scenarios"
	"quorumlab/scenarios/builtin"
	"quorumlab/scenarios/labtest"
	"quorumlab/sim"
)

// Each protocol keeps what it promises in its generated runs. The further spaces are those that such runs seldom reach.
func TestProperties(t *testing.T) {
	type values = map[string][]string
	disks, sizes := []sim.FaultClass{sim.FaultDisk}, []int{3, 4, 5}
	for name, space := range map[string]labtest.Space{
		"twopc":                    {Protocol: twopc.Protocol()},
		"threepc":                  {Protocol: threepc.Protocol()},
		"paxoscommit":              {Protocol: paxoscommit.Protocol()},
		"paxos":                    {Protocol: paxos.Protocol()},
		"paxos leases":             {Protocol: paxos.Protocol(), Parameters: values{"reads": {"lease"}}},
		"paxos lost disks":         {Protocol: paxos.Protocol(), Nodes: sizes, Faults: []sim.FaultClass{sim.FaultDisk, sim.FaultMembership}},
		"paxos flexible quorums":   {Protocol: paxos.Protocol(), Nodes: []int{5}, DrawOverrides: drawQuorums},
		"paxos synod":              {Protocol: paxos.Protocol(), Parameters: values{"proposers": {"all"}}},
		"raft":                     {Protocol: raft.Protocol()},
		"raft leases":              {Protocol: raft.Protocol(), Parameters: values{"reads": {"lease"}}},
		"raft lost disks":          {Protocol: raft.Protocol(), Nodes: sizes, Faults: disks},
		"zab":                      {Protocol: zab.Protocol()},
		"zab lost disks":           {Protocol: zab.Protocol(), Nodes: sizes, Faults: disks},
		"primarybackup":            {Protocol: primarybackup.Protocol()},
		"primarybackup lost disks": {Protocol: primarybackup.Protocol(), Nodes: sizes, Faults: disks},
		"quorumstore":              {Protocol: quorumstore.Protocol()},
		"quorumstore lost disks":   {Protocol: quorumstore.Protocol(), Nodes: sizes, Faults: disks},
	} {
		t.Run(name, func(t *testing.T) { checkBuiltin(t, space) })
	}
}

// drawQuorums returns sizes of Paxos's two quorums that just intersect.
func drawQuorums(t *rapid.T, nodes int) []string {
	first := rapid.IntRange(1, nodes).Draw(t, "q1")
	return []string{fmt.Sprint("parameters.q1=", first), fmt.Sprint("parameters.q2=", nodes+1-first)}
}

// With wait=k every new primary has all acknowledged writes, although a deposed one confirms stale reads.
func TestPrimaryBackupPropertiesOfAnyKBackups(t *testing.T) {
	protocol := primarybackup.Protocol()
	protocol.Lab.Invariants = append(protocol.Lab.Invariants, protocols.StandardInvariants("durability", "prefix")...)
	checkBuiltin(t, labtest.Space{
		Protocol: protocol, Nodes: []int{3, 4, 5},
		Parameters: map[string][]string{"replication": {"sync"}, "takeover": {"timeout"}, "wait": {"1", "2"}},
	})
}

// A heuristic decision breaks atomicity by design, so no default model of `check` can have one. These models check
// the other invariants, with a crash during an fsync.
func TestHeuristicDecisionsKeepTheOtherInvariants(t *testing.T) {
	p := twopc.Protocol()
	p.Lab.Invariants = slices.DeleteFunc(p.Lab.Invariants, func(i protocols.Invariant) bool {
		return slices.Contains([]string{"ac1", "ac2", "ac3", "conservation"}, i.Name)
	})
	for _, presume := range []string{"nothing", "abort", "commit"} {
		for _, heuristic := range []string{"commit", "abort"} {
			labtest.ExploreIn(t, builtinLab(t, p), p.Name, "rules=on nodes=2 disks=any timers=1 contacts=own losses=0 edits=0", "presume="+presume, "heuristic="+heuristic)
		}
	}
}

func checkBuiltin(t *testing.T, space labtest.Space) {
	labtest.CheckIn(t, builtinLab(t, space.Protocol), space)
}

// builtinLab returns a lab with the specification and the applications, and with protocol in place of the built-in ones.
func builtinLab(t *testing.T, protocol protocols.Protocol) *scenarios.Lab {
	kits := builtin.Kits()
	kits[0].Catalog.Protocols = []protocols.Protocol{protocol}
	lab, err := scenarios.New(kits...)
	if err != nil {
		t.Fatal(err)
	}
	return lab
}
