package zab

import (
	"quorumlab/protocols"
	"quorumlab/protocols/kv"
)

// blackboard says how a student asks questions about Zab. All nodes begin by looking for a leader.
func blackboard() *protocols.Blackboard {
	return &protocols.Blackboard{
		Notation: protocols.LogOfTerms, TermName: "epoch",
		Timeouts: []string{timerNotification}, PromptTimers: []string{timerFinalize},
		Disk:       sketchedDisk,
		Parameters: "reads=local", // This is how ZooKeeper reads.
		Settings:   []string{"reads"},
		Configure: func(settings map[string]string, nodes int) protocols.Quorums {
			q := protocols.MajorityQuorums(nodes, settings["reads"] == "local")
			q.JoinsBeforeReading = true
			q.RefusesNewerClients = true // Package zookeeper does that when a client connects.
			return q
		},
	}
}

// sketchedDisk returns the disk of a node with the given history, whose accepted epoch is s.Term. Its current epoch
// is that of its last transaction. The transactions write a key that no client of a question uses.
func sketchedDisk(s protocols.Sketch) protocols.Disk {
	disk := protocols.Disk{First: 1}
	var last Zxid
	for _, e := range s.Log {
		last++
		if last.Epoch() != Epoch(e.Term) {
			last = makeZxid(Epoch(e.Term), 1)
		}
		write := kv.Command{Op: kv.Put, Key: "y", Value: e.DistinctValue()}
		disk.Log = append(disk.Log, Transaction{Zxid: last, Command: write})
	}
	meta := Meta{AcceptedEpoch: Epoch(s.Term), CurrentEpoch: last.Epoch()}
	if s.Leads { // The node with the latest current epoch wins the first election.
		meta.CurrentEpoch = meta.AcceptedEpoch
	}
	disk.Meta = meta
	return disk
}
