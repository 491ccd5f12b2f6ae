package zookeeper

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"quorumlab/protocols"
)

// This file says which configurations `sweep` generates, and what each of them promises.

// sweepValues returns the values of the parameters that generated runs draw from: those of the
// consensus protocol (replicator), of the service and of its applications.
func sweepValues(replicator protocols.Protocol) map[string]string {
	values := map[string]string{}
	maps.Copy(values, replicator.Lab.SweepValues)
	maps.Copy(values, map[string]string{
		"minSessionTimeout": "10 20",
		"maxSessionTimeout": "20 20 40 400",
		"containerInterval": "1 4 10",
		"enforceQuota":      "no yes yes",
		"readOnly":          "no yes yes",
		"reconfigure":       "no yes yes",
		"minVoters":         "1 2 2",
		"servers":           sweepServers(),
		"fuzzRate":          "1 2 4 8",
		// With random, each fuzzer draws its own features. The lists let all work on one topic.
		"fuzzFeatures": "random random random random random all " +
			"multi,ephemeral,sequential,container,ttl,large,quota,close,list " +
			"watch,persistent-watch,acl,pipeline,reconnect,multi,list " +
			"read-only,ephemeral,move,reconnect,expire,close,acl,watch,login " +
			"reconfigure,invalid,pipeline,reconnect,sync",
		"operationsPerEntry": "1 2 1000",
		// The small budgets refuse or defer some of the fuzzers' requests, and postpone most.
		"requestBudget": "0 20 200 200000",
		"treeQuota":     "0 0 2500 100000",
		"ttl":           "10 20",
		"hold":          "1 5 25",
		// All clients reconnect in each epoch, which takes many zxids.
		"counterMax": "300 4294967295",
		// A tree is large, and must arrive before the next snapshot replaces it.
		"part": "2000 65536",
		// A server that gets a snapshot must disconnect its clients. With fewer slots, a healthy learner of Paxos needs one.
		"retain": "16 16 200",
		// With other values, primary-backup may lose acknowledged writes, and the log of Paxos fills up.
		"replication": "sync", "wait": "all", "slots": "0",
	})
	return values
}

// sweepServers returns addresses for the servers of the largest generated cluster. In a smaller one,
// the rest are observers that never connect.
func sweepServers() string {
	var lines []string
	for id := 1; id <= 9; id++ {
		lines = append(lines, fmt.Sprintf("server.%d=s%[1]d:2888:3888;s%[1]d:2181", id))
	}
	return strings.Join(lines, ",")
}

// sweepApplications returns the sets of applications that generated runs draw from. Half of the runs
// have fuzzers, which use the clients' whole API. The others test the client library, recipes and operators' procedures.
func sweepApplications() []map[string]int {
	fuzzers := map[string]int{"fuzzer": 4}
	return []map[string]int{fuzzers, fuzzers, fuzzers, fuzzers, {"web": 3}, {"web": 2, "lock": 3, "resource": 1}, {"operator": 2}, {"operator": 2, "web": 2}}
}

// ProceduresParameter is the name of the parameter that a run has if it simulates an operator.
const ProceduresParameter = "procedures"

// pipelinedRequestsMax is about the most requests that the applications of a generated run leave unanswered.
const pipelinedRequestsMax = 128

// outlastsShortEpochs reports whether a snapshot may take longer than an epoch with a small counterMax, and so never
// arrive. At their highest rate, the fuzzers both grow the tree and use up the zxids fastest.
func outlastsShortEpochs(parameters map[string]string) bool {
	return parameters["fuzzRate"] == "8" && slices.Contains([]string{"128", "300"}, parameters["snapChunk"])
}

// guarantees returns a function that says what the service promises with a given configuration, if
// it runs on the given consensus protocol (replicator).
func guarantees(replicator protocols.Protocol) func(protocols.Config) protocols.Guarantees {
	return func(config protocols.Config) (g protocols.Guarantees) {
		if replicator.Lab.Guarantees != nil {
			g = replicator.Lab.Guarantees(config)
		}
		if config.Parameters[ProceduresParameter] == "" {
			g.Extra = append(g.Extra, "zookeeper-model")
		} else { // The operator may stop the service, and has invariants of its own.
			if slices.Contains(g.Waived, "liveness") { // Proposers that duel forever, for example, decide no withdrawal either.
				g.Waived = append(g.Waived, "procedure-ends")
			}
			g.Waived = append(g.Waived, "liveness", "convergence")
		}
		if g.ElectsWithoutFault && outlastsShortEpochs(config.Parameters) {
			g.Waived = append(g.Waived, "liveness")
		}
		// A server sends a probe in each tick.
		put(&g.Capacities, "Server.Probes", int(config.ReadParameters(nil).Number("maxSessionTimeout", 1))/3+1)
		if config.Parameters["operationsPerEntry"] == "1" && config.Parameters["requestBudget"] == "20" {
			g.Capacities["Server.Queue"] = pipelinedRequestsMax // With the least of both, a server falls behind its clients.
		}
		// An application that is paused, or whose clock is wrong, may not know that it has lost its lock.
		g.Conditional = append(g.Conditional, "lock")
		g.ToleratedFaults = []string{"crash", "partition", "slow", "disk", "links", "membership", "handover"}
		return g
	}
}

// neverGenerated says why generated runs lack some of what the service and its consensus protocol declare.
func neverGenerated(replicator protocols.Protocol) map[string]string {
	reasons := map[string]string{
		"note diverged":                  "a run with applications rolls back no disk unnoticed",
		"command Batch":                  "only old logs of format 7 have it",
		"command Graft":                  "only old logs of format 7 have it",
		"message Touch":                  "Zab sends it for its own clients' sessions, and the service has TouchSessions instead",
		"note " + string(WatchMissed):    "only a violation of an invariant has it",
		"note " + string(AddressDiffers): "simulated servers have no addresses, so all files agree on them",
	}
	maps.Copy(reasons, replicator.Lab.NeverGenerated)
	return reasons
}
