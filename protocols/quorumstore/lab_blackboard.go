package quorumstore

import (
	"strconv"

	"quorumlab/protocols"
)

// blackboard says how a student asks questions about the quorum store.
func blackboard() *protocols.Blackboard {
	return &protocols.Blackboard{
		Notation:    protocols.StoredValues,
		Parameters:  "writeback=off sync_every=0",
		Settings:    []string{"n", "r", "w", "sloppy", "writeback", "read_repair", "conflicts"},
		ClusterSize: clusterSize,
		Configure:   configure,
		Timeouts:    []string{timerResend, timerHandoff},
		Replies:     []string{"FetchReply", "StoreReply"},
	}
}

// These are the numbers of nodes in a question that does not give them.
const (
	usualReplicas  = 3
	usualFallbacks = 2
)

// clusterSize implements protocols.Blackboard.ClusterSize.
func clusterSize(settings map[string]string) int {
	size, err := strconv.Atoi(settings["n"])
	if err != nil {
		size = usualReplicas
	}
	if settings["sloppy"] == on {
		size += usualFallbacks
	}
	return size
}

// configure implements protocols.Blackboard.Configure.
func configure(settings map[string]string, nodes int) protocols.Quorums {
	q := protocols.Quorums{IsSloppy: settings["sloppy"] == on, AsksAboutConflicts: settings["conflicts"] != ""}
	if q.IsSloppy {
		nodes = min(nodes, usualReplicas)
	}
	q.Replicas = resolveNumber(settings, "n", map[string]int{"": nodes})
	majority := q.Replicas/2 + 1
	levels := map[string]int{"": majority, "one": 1, "two": 2, "three": 3, "quorum": majority, "all": q.Replicas}
	q.Read = resolveNumber(settings, "r", levels)
	q.Write = resolveNumber(settings, "w", levels)
	// In a textbook a write needs only W replicas. Only ABD, whose reads write back, first asks R for a timestamp.
	if !q.AsksAboutConflicts && settings["writeback"] != on {
		settings["conflicts"] = conflictsLWW
	}
	q.OrdersByClock = settings["conflicts"] == conflictsLWW
	q.KeepsSiblings = settings["conflicts"] == conflictsSiblings
	return q
}

// resolveNumber replaces a setting that is one of the given words by its number, and returns the setting.
func resolveNumber(settings map[string]string, name string, words map[string]int) int {
	if number, ok := words[settings[name]]; ok {
		settings[name] = strconv.Itoa(number)
	}
	number, _ := strconv.Atoi(settings[name]) // readSettings reports the error.
	return number
}
