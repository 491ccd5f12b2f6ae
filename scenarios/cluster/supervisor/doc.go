// Package supervisor runs the nodes of a cluster as processes on this machine, and injects the
// simulator's faults into them.
//
// A Supervisor writes each node's configuration and starts `quorumlab serve` for it. Traffic between the
// nodes passes through a proxy.Mesh that can cut it: a TCP proxy, or a switch between network namespaces.
// Crashes and pauses are signals. The faults of a clock or a disk are sent to the node's standard input,
// where an Injector applies them inside the process. A node stops when its standard input ends, so it
// never outlives its supervisor.
//
// The nodes may also be [Foreign]. Those get only the faults that come from outside, and [Isolate] sees to their end.
//
// Other processes control a running Supervisor with Send. A cluster keeps everything in one folder:
//
//	cluster.json   the Layout: the addresses of the nodes and of the supervisor
//	nK/node.yaml   the configuration of node K
//	nK/data        the data folder of node K
//	nK/log         the log of node K
//	tls/           the certificates, if the nodes use TLS
package supervisor
