// Package catalog lists the built-in protocols.
package catalog

import (
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/bootstrap"
	"quorumlab/protocols/commit/paxoscommit"
	"quorumlab/protocols/commit/threepc"
	"quorumlab/protocols/commit/twopc"
	"quorumlab/protocols/paxos"
	"quorumlab/protocols/primarybackup"
	"quorumlab/protocols/quorumstore"
	"quorumlab/protocols/raft"
	"quorumlab/protocols/support/registry"
	"quorumlab/protocols/zab"
	"quorumlab/protocols/zookeeper"
)

// All returns the built-in protocols, the simpler ones first.
func All() registry.Catalog {
	servable := []protocols.Protocol{
		primarybackup.Protocol(),
		quorumstore.Protocol(),
		twopc.Protocol(),
		threepc.Protocol(),
		paxoscommit.Protocol(),
		paxos.Protocol(),
		raft.Protocol(),
		zab.Protocol(),
		zookeeper.Protocol("zookeeper", zab.Protocol()),
		zookeeper.Protocol("zookeeper-paxos", paxos.Protocol()),
		zookeeper.Protocol("zookeeper-primarybackup", primarybackup.Protocol()),
	}
	others := slices.DeleteFunc(slices.Clone(servable), func(p protocols.Protocol) bool { return p.Name == "raft" })
	return registry.Catalog{Protocols: append(servable, bootstrap.Protocol(raft.Protocol(), others...)), OtherTypes: bootstrap.Types()}
}
