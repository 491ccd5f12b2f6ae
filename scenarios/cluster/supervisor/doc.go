// Package cluster runs nodes as a cluster of processes: it has the configuration file of
// a node, and a supervisor that runs several nodes on this machine and injects faults.
//
// A Supervisor writes the nodes' configurations and starts each as its own process (the
// same program, verb serve). Its method InjectFault takes the same faults as the
// simulator. Traffic between nodes goes through a proxy.Mesh that can cut it, through
// network namespaces, or directly. A process watches the pipe that is its standard input:
// it ends when its supervisor does, and an Injector in it injects the faults that arrive
// there.
//
// A configuration is quorumlab's own YAML or ZooKeeper's zoo.cfg. One table (settings_table.go) says
// which of ZooKeeper's settings are honoured, harmless or unsupported; settings.md is generated from it.
//
// Everything of a supervised cluster is in one folder:
//
//	cluster.json   what the cluster is, and how to reach its supervisor
//	nK/node.yaml   the configuration of node K
//	nK/data        its disk
//	nK/log         what it says
//	tls/           certificates, if it has any
//
// The package knows no protocol: names and parameters are passed on. Of this module it
// may import protocols, protocols/hint, network, network/wal, network/tcp,
// network/tcp/proxy and sim.
package supervisor
