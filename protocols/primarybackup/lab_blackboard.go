package primarybackup

import "quorumlab/protocols"

// blackboard says how a student asks questions about primary-backup replication.
func blackboard() *protocols.Blackboard {
	return &protocols.Blackboard{
		Notation: protocols.StoredValues, TermName: "term",
		Parameters: "replication=sync wait=all takeover=timeout",
		Settings:   []string{"replication", "wait", "reads", "takeover"},
		Configure:  configure,
		Timeouts:   []string{timerTakeover, timerSilence, timerRetry},
	}
}

// configure implements protocols.Blackboard.Configure. An asynchronous backup usually answers reads by itself.
func configure(settings map[string]string, nodes int) protocols.Quorums {
	isSynchronous := settings["replication"] == replicationSync
	if settings["reads"] == "" && !isSynchronous {
		settings["reads"] = readsLocal
	}
	q := protocols.Quorums{Replicas: nodes, Read: 1, Write: 1, ReadsAskLeader: settings["reads"] != readsLocal}
	if isSynchronous && settings["wait"] == waitAll {
		q.Write = nodes
	}
	k := waitCount(settings)
	if k > 0 {
		q.Write = k + 1
	}
	if settings["takeover"] != takeoverOff {
		q.Election = 1
		if k > 0 {
			q.Election = nodes - k
		}
	}
	return q
}
