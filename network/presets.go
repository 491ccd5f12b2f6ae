package network

import (
	"slices"

	"quorumlab/protocols"
)

// The functions in this file return the links that a partition of a common shape cuts, sorted, as
// an argument for Cut. Their parameter nodes is the size of the network. They panic if a node is
// not in it.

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
func All(nodes int) []Pair {
	var pairs []Pair
	for i := range nodes {
		from := protocols.NodeID(i + 1)
		for _, to := range others(nodes, from) {
			pairs = append(pairs, Pair{from, to})
		}
	}
	return pairs
}

// Isolate returns the links between one node and all others, in both directions.
func Isolate(nodes int, node protocols.NodeID) []Pair {
	return Split([]protocols.NodeID{node}, others(nodes, node))
}

// OneWay returns the link from one node to another, without the opposite direction.
func OneWay(from, to protocols.NodeID) []Pair {
	return []Pair{{from, to}}
}

// Bridge returns the links to cut so that the other nodes form two halves which are connected only
// through the given node, as in Jepsen's bridge partition. If the halves differ in size, the one
// with the lower IDs is larger.
func Bridge(nodes int, node protocols.NodeID) []Pair {
	rest := others(nodes, node)
	half := (len(rest) + 1) / 2
	return Split(rest[:half], rest[half:])
}

// Ring returns the links to cut so that each node is connected only to its two neighbours in a
// ring.
func Ring(nodes int) []Pair {
	return slices.DeleteFunc(All(nodes), func(p Pair) bool {
		distance := (int(p.To) - int(p.From) + nodes) % nodes
		return distance == 1 || distance == nodes-1
	})
}

// Majority returns the links to cut so that the given node is in the smallest possible majority,
// together with the nodes that follow it in cyclic order. With fewer than three nodes it returns
// none.
func Majority(nodes int, node protocols.NodeID) []Pair {
	return splitAfter(nodes, node, nodes/2+1)
}

// Minority returns the links to cut so that the given node is in the largest possible minority,
// together with the nodes that follow it in cyclic order. With two nodes it isolates the node.
func Minority(nodes int, node protocols.NodeID) []Pair {
	return splitAfter(nodes, node, max(1, (nodes-1)/2))
}

// splitAfter returns the links to cut so that a group of the given size is separated from the other
// nodes. The group consists of the given node and those that follow it in cyclic order of IDs.
func splitAfter(nodes int, node protocols.NodeID, size int) []Pair {
	rest := others(nodes, node)
	successors := append(rest[node-1:len(rest):len(rest)], rest[:node-1]...)
	group := append([]protocols.NodeID{node}, successors[:size-1]...)
	return Split(group, successors[size-1:])
}

// others returns the IDs of all nodes except the given one, in increasing order.
func others(nodes int, node protocols.NodeID) []protocols.NodeID {
	if node < 1 || int(node) > nodes {
		panic("network: a partition names a node that does not exist")
	}
	rest := make([]protocols.NodeID, 0, nodes-1)
	for i := range nodes {
		if other := protocols.NodeID(i + 1); other != node {
			rest = append(rest, other)
		}
	}
	return rest
}
