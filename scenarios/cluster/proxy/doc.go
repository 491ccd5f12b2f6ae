// Package proxy is a network that can be made to fail: TCP connections between nodes go
// through it, and it blocks, slows down or breaks them on request. It needs no
// privileges, and neither end notices it. For datagram protocols it loses, duplicates and
// reorders messages: see datagrams.go.
// For nodes in network namespaces it is an Ethernet switch instead: see switch.go.
//
// A Mesh has a listener for each ordered pair of nodes: the address that node A dials to
// reach node B. What A sends to B goes over connections that either of them dialed; a
// fault from A to B affects both kinds:
//
//   - Cut blocks one direction. Bytes wait, as in a network that loses packets and
//     retransmits them, and nothing that has not passed yet gets through. After Heal they
//     continue, unless the ends have given up by then. New connections are still accepted
//     (by the proxy), but no handshake gets through.
//   - Break closes all connections of two nodes, from both sides, at once.
//   - The end of a connection is delayed like the data before it: a crashed node is heard
//     until its last bytes have arrived, and a cut keeps the peer from noticing the end.
//   - Set applies the conditions of a virtual link to one direction: its delay, its
//     bandwidth, and flipped bits. A stream does not lose, duplicate or reorder. A chunk
//     above the MTU blocks the data behind it until the MTU is raised or the connection ends.
package proxy
