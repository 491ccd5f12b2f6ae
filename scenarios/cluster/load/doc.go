// Package load puts load on a service and measures how it copes.
//
// In a closed loop each client asks, waits for the answer, and asks again: this finds the
// maximum throughput. In an open loop requests are due at a given rate, whatever became
// of earlier ones: this finds the latency. There the latency of a request counts from the
// time it was due, not from when a client got round to sending it; otherwise a service
// that stalls for a second would receive no requests during that second, and the
// percentiles would not show it (coordinated omission).
//
// [Run] knows no service: requests are passed in. [RunZooKeeper] supplies them for ZooKeeper servers.
package load
