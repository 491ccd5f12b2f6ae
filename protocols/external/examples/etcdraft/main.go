// Etcdraft is quorumlab with one more protocol: etcd's Raft library, unmodified. See README.md.
package main

import (
	"quorumlab/protocols"
	"quorumlab/protocols/external/adapter"
	"quorumlab/tui/command"
	"strings"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
)

func main() { command.Main(protocol) }

var protocol = adapter.Protocol(protocols.Protocol{
	Name: "etcdraft", Summary: "etcd's Raft library, unmodified",
	Parameters: parameters, SupportsLearners: true, SupportsReconfigure: true,
	Timeouts: protocols.Timeouts{Failure: "electionTick"},
	Lab: protocols.Lab{
		SweepValues: map[string]string{"reads": "index index index lease", "removal": "off off on", "electionTick": "5 5 7"},
		Guarantees:  guarantees,
		CheckModels: []protocols.CheckModel{
			{Name: "crashes", Bounds: "crashes=1"},
			{Name: "elections", Bounds: "operations=1 asks=writes contacts=own crashes=0 timers=3 electionTick=2 preVote=off checkQuorum=off"},
			{Name: "membership", Bounds: "operations=1 contacts=own changes=1 crashes=0"},
			{Name: "async", Bounds: "operations=1 async=on timers=3 fires=apply"},
		},
	},
}, adapter.Library{
	NewServer: newServer, IsRaft: true,
	MessageTypes: strings.Fields(`MsgProp MsgApp MsgAppResp MsgVote MsgVoteResp MsgPreVote MsgPreVoteResp MsgSnap
		MsgHeartbeat MsgHeartbeatResp MsgTransferLeader MsgTimeoutNow MsgReadIndex MsgReadIndexResp`),
	DescribeMessage: describe,
	DescribeRecord:  describe,
	IgnoredFields:   []string{"MemoryStorage.callStats", "raft.randomizedElectionTimeout", "server.electionTimeout"},
})

var onOff = []string{"on", "off"}

var parameters = []protocols.Parameter{
	{Name: "electionTick", Default: "10", Help: "Config.ElectionTick"},
	{Name: "preVote", Default: "on", Choices: onOff, SwarmValues: []string{"off"}, Help: "Config.PreVote"},
	{Name: "checkQuorum", Default: "on", Choices: onOff, SwarmValues: []string{"off"}, Help: "Config.CheckQuorum"},
	{Name: "stepDown", Default: "off", Choices: onOff, SwarmValues: []string{"on"}, Help: "Config.StepDownOnRemoval"},
	{Name: "async", Default: "off", Choices: onOff, SwarmValues: []string{"on"}, Help: "Config.AsyncStorageWrites"},
	{Name: "reads", Default: "index", Choices: []string{"index", "lease"}, Help: "Config.ReadOnlyOption"},
	{Name: "messageBytes", Default: "1000000", SwarmValues: []string{"1", "200"}, Help: "Config.MaxSizePerMsg"},
	{Name: "inflight", Default: "256", SwarmValues: []string{"1", "3"}, Help: "Config.MaxInflightMsgs"},
	{Name: "inflightSize", Default: "0", SwarmValues: []string{"2"}, Help: "Config.MaxInflightBytes, as a multiple of messageBytes"},
	{Name: "uncommittedBytes", Default: "0", SwarmValues: []string{"200"}, Help: "Config.MaxUncommittedEntriesSize"},
	{Name: "snapshot", Default: "10000", SwarmValues: []string{"2", "4", "10"}, Help: "entries between two snapshots"},
	{Name: "retain", Default: "5", SwarmValues: []string{"0"}, Help: "entries before a snapshot that stay in the log"},
	{Name: "joint", Default: "off", Choices: onOff, SwarmValues: []string{"on"}, Help: "use joint consensus even to change one voter"},
	{Name: "removal", Default: "off", Choices: onOff, Help: "remove a former voter for good, instead of making it a learner"},
	{Name: "deferSnapshots", Default: "off", Choices: onOff, Help: "drop a MsgSnap while committed entries wait to be applied"},
}

// guarantees returns what the library promises with a configuration.
func guarantees(config protocols.Config) (g protocols.Guarantees) {
	if config.Parameters["reads"] == "lease" { // A lease is unsafe if clocks drift, and also if not (finding 5).
		g.Waived = append(g.Waived, "linearizable")
	}
	if config.Parameters["removal"] == "on" { // A removed node gets no more entries.
		g.Waived = append(g.Waived, "convergence")
		if config.Parameters["stepDown"] == "off" { // A removed leader then goes on leading, but drops proposals.
			g.Waived = append(g.Waived, "liveness")
		}
	}
	return g
}

// describe returns the library's own description of a message or a record.
func describe(data []byte) string {
	return raft.DescribeMessage(arg(decode(data, &pb.Message{})), adapter.DescribeRequest)
}

// must returns value, or fails the run with the library's error.
func must[T any](value T, err error) T {
	check(err)
	return value
}

// check fails the run if the library has returned an error.
func check(err error) {
	if err != nil {
		panic(err)
	}
}
