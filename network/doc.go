// Package network models the links between nodes as plain data: the packets in flight, the open
// connections, the nodes that are up and the active partitions. It also provides the random
// distributions of delays, and the frame format in which messages cross real sockets.
//
// # The scheduler decides
//
// This package never decides when or whether something happens. A scheduler calls Send when a node
// sends, and Deliver, Drop, Duplicate, Corrupt, Break, Crash, Restart, Cut and Heal as it chooses.
// All of these are deterministic. The simulator draws its choices from Conditions, and the model
// checker tries all of them. Methods that put a packet in flight return its ID, so that the
// scheduler can plan its delivery. If the packet is gone by then, Deliver reports Absent.
//
// # Datagrams
//
// The queue of a datagram link is unordered: any packet can be delivered, dropped or duplicated.
// Partitions and crashes take effect on delivery, so a partition also affects the packets that are
// in flight when it begins. A packet to or from a node that crashes stays in flight.
//
// # Streams
//
// As with TCP, two nodes have at most one connection, which the first Send opens. When it breaks,
// a prefix of the messages in flight survives in each direction, followed by a marker. The marker
// stands for TCP's reset, and is delivered as protocols.Disconnected. Each end receives its marker
// at its own time. Until then everything that it sends is lost, even if the other end has already
// opened the next connection.
//
// The state of a pair of nodes is Connection.Established and, for each end, the number of markers
// in flight to it, Link.Breaks. For an end X whose peer is Y:
//
//	Established  markers to X  Send by X                              state of X
//	no           0             opens a connection if Y is up and      not connected
//	                           neither direction is cut; otherwise
//	                           lost, and a marker is sent to X
//	yes          0             in flight                              connected
//	no           1 or more     lost                                   unaware of the break
//	yes          1 or more     lost                                   unaware of the break, and of
//	                                                                  Y's new connection
//
//	Deliver      takes the first packet if X is reachable. Otherwise the packet is held, as the
//	             sender retransmits it; if the connection is already broken, the packet is
//	             lost together with all others up to the marker.
//	Break        applies only if Established, which it clears. It truncates both queues, and
//	             appends a marker to each that does not already end with one.
//	Y crashes    drops everything in flight to Y, and treats the queue to X as Break does.
//	Cut          holds the packets in flight until Heal, or until a timeout causes a Break.
//
// The tests check these invariants against an independent model of sockets:
//
//   - Between two Disconnected events, X receives a prefix of what Y sent on one connection.
//   - X receives nothing on a connection before it has learned that the previous one ended.
//   - If a pair is not Established, each of its queues is empty or ends with a marker.
//   - Nothing is in flight to a node that is down.
//   - No message crosses a cut link, even if it was sent before the cut.
//
// # Determinism
//
// Random choices take a documented number of values from a Source, and use only integer
// arithmetic, so they are the same on every machine. All types are plain data in canonical form:
// a queue holds only the packets in flight, and partitions are sorted by name. Only the IDs and
// Packet.Sent depend on how a state was reached.
package network
