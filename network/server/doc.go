// Package server runs one node of a real cluster: the same protocols.Node that the simulator and the
// model checker run, connected to its peers by TCP and to a write-ahead log on disk.
//
// [Run] takes a protocol and a configuration, which package nodeconfig reads from YAML or from
// ZooKeeper's zoo.cfg. [Check] validates a configuration without starting anything.
//
// A node listens at three addresses:
//
//   - The peer address carries the protocol's own messages.
//   - The client address speaks ZooKeeper's wire protocol if the protocol is zookeeper or
//     zookeeper-*. Every other protocol gets a single HTTP endpoint there, POST /v1/command.
//   - The optional admin address serves health, metrics, membership changes and backups over HTTP.
//
// Package adminapi documents both HTTP interfaces. A further optional address serves only /metrics;
// monitoring.md lists the metrics.
//
// One process may run several incarnations of its node, one after the other. When the list of peers
// changes, the node restarts from its disk as it would after a crash, while the client and admin
// listeners stay open.
package server
