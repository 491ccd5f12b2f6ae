package network

import (
	"slices"

	"quorumlab/protocols"
)

// The functions in this file return the sorted links to pass to Cut for a partition of a common
// shape. They panic if a node ID is not between 1 and nodeCount.

// Split returns the links to cut so that the given groups of nodes cannot reach each other in
// either direction. A node that is in no group keeps all its links.
func Split(groups ...[]protocols.NodeID) []Pair {
	var pairs []Pair
	for i, group := range groups {
		for _, other := range groups[i+1:] {
			for _, a := range group {
				for _, b := range other {
					pairs = append(pairs, Pair{a, b}, Pair{b, a})
				}
			}
		}
	}
	return sortedPairs(pairs)
}

// All returns every link of a network with the given number of nodes.
func All(nodeCount int) []Pair {
	var pairs []Pair
	for i := range nodeCount {
		from := protocols.NodeID(i + 1)
		for _, to := range others(nodeCount, from) {
			pairs = append(pairs, Pair{from, to})
		}
	}
	return pairs
}

// Isolate returns the links to cut so that node is separated from all other nodes, in both
// directions.
func Isolate(nodeCount int, node protocols.NodeID) []Pair {
	return Split([]protocols.NodeID{node}, others(nodeCount, node))
}

// OneWay returns the link from one node to another, without the opposite direction.
func OneWay(from, to protocols.NodeID) []Pair {
	return []Pair{{from, to}}
}

// Bridge returns the links to cut so that the other nodes form two halves which are connected only
// through the given node, as in Jepsen's bridge partition. If the halves differ in size, the one
// with the lower IDs is larger.
func Bridge(nodeCount int, node protocols.NodeID) []Pair {
	rest := others(nodeCount, node)
	half := (len(rest) + 1) / 2
	return Split(rest[:half], rest[half:])
}

// Ring returns the links to cut so that each node is connected only to its two neighbours in a
// ring.
func Ring(nodeCount int) []Pair {
	return slices.DeleteFunc(All(nodeCount), func(p Pair) bool {
		distance := (int(p.To) - int(p.From) + nodeCount) % nodeCount
		return distance == 1 || distance == nodeCount-1
	})
}

// Majority returns the links to cut so that node is on the majority side of a partition. That side
// is as small as possible, and consists of node and the next IDs, wrapping around. For example,
// Majority(5, 4) separates 4, 5, 1 from 2, 3. With fewer than three nodes it returns no links.
func Majority(nodeCount int, node protocols.NodeID) []Pair {
	return splitAfter(nodeCount, node, nodeCount/2+1)
}

// Minority returns the links to cut so that node is on the minority side of a partition. That side
// is as large as possible, and consists of node and the next IDs, wrapping around. For example,
// Minority(5, 5) separates 5, 1 from 2, 3, 4. With two nodes it isolates node.
func Minority(nodeCount int, node protocols.NodeID) []Pair {
	return splitAfter(nodeCount, node, max(1, (nodeCount-1)/2))
}

// splitAfter returns the links to cut so that a group of size nodes is separated from the rest of
// the network. The group consists of node and its successors in cyclic order of IDs.
func splitAfter(nodeCount int, node protocols.NodeID, size int) []Pair {
	rest := others(nodeCount, node)
	successors := append(rest[node-1:len(rest):len(rest)], rest[:node-1]...)
	group := append([]protocols.NodeID{node}, successors[:size-1]...)
	return Split(group, successors[size-1:])
}

// others returns the IDs from 1 to nodeCount, except node, in increasing order.
func others(nodeCount int, node protocols.NodeID) []protocols.NodeID {
	if node < 1 || int(node) > nodeCount {
		panic("network: a partition names a node that does not exist")
	}
	rest := make([]protocols.NodeID, 0, nodeCount-1)
	for i := range nodeCount {
		if other := protocols.NodeID(i + 1); other != node {
			rest = append(rest, other)
		}
	}
	return rest
}
