package quorumstore

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"quorumlab/protocols"
)

// A key may have a given number of owners in each region (Cassandra's NetworkTopologyStrategy). A quorum is
// then either a number of nodes anywhere, as without regions, or made of majorities of the regions' owners.

// These are the values of "r" and "w" other than numbers. They are named after Cassandra's consistency levels.
const (
	localQuorum = "local_quorum" // A majority of the owners in the coordinator's region.
	eachQuorum  = "each_quorum"  // A majority of the owners in every region.
)

// noRegions is the default of the parameter that gives each node's region.
const noRegions = "none"

// Region is a group of nodes that has a fixed number of the owners of each key.
type Region struct {
	// Nodes lists the members in the region.
	Nodes []protocols.NodeID
	// N is the number of owners that each key has among them.
	N int
}

// majority returns the least number of the region's owners that is more than half.
func (r Region) majority() int { return r.N/2 + 1 }

// count returns how many of nodes are in the region.
func (r Region) count(nodes []protocols.NodeID) (count int) {
	for _, node := range nodes {
		if slices.Contains(r.Nodes, node) {
			count++
		}
	}
	return count
}

// Quorum says whose replies a coordinator needs.
type Quorum struct {
	// Size is the number of replies.
	Size int
	// Majorities lists the regions from a majority of whose owners they must come.
	Majorities []Region
}

// isMetBy reports whether the given distinct nodes include a quorum.
func (q Quorum) isMetBy(nodes []protocols.NodeID) bool {
	return len(nodes) >= q.Size && !slices.ContainsFunc(q.Majorities, func(r Region) bool { return r.count(nodes) < r.majority() })
}

// overlaps reports whether any two quorums of these kinds share one of a key's n owners.
func (q Quorum) overlaps(other Quorum, n int) bool {
	return q.Size+other.Size > n || slices.ContainsFunc(q.Majorities, func(r Region) bool {
		return slices.ContainsFunc(other.Majorities, func(o Region) bool { return slices.Equal(r.Nodes, o.Nodes) })
	})
}

// quorumAt returns the quorum of a coordinator. level is a value of "r" or "w", and size is that value if it is a number.
func (s *Settings) quorumAt(coordinator protocols.NodeID, level string, size int) Quorum {
	q := Quorum{Size: size}
	for _, region := range s.Regions {
		if level == eachQuorum || level == localQuorum && slices.Contains(region.Nodes, coordinator) {
			q.Size += region.majority()
			q.Majorities = append(q.Majorities, region)
		}
	}
	return q
}

// readQuorum returns the replies that a coordinator needs to fetch a key.
func (s *Settings) readQuorum(coordinator protocols.NodeID) Quorum {
	return s.quorumAt(coordinator, s.ReadLevel, s.R)
}

// writeQuorum returns the acknowledgements that a coordinator needs to store a key.
func (s *Settings) writeQuorum(coordinator protocols.NodeID) Quorum {
	return s.quorumAt(coordinator, s.WriteLevel, s.W)
}

// includesWriteQuorum reports whether a write of some coordinator may be on none but the given owners.
func (s *Settings) includesWriteQuorum(owners []protocols.NodeID) bool {
	return slices.ContainsFunc(s.Members, func(coordinator protocols.NodeID) bool { return s.writeQuorum(coordinator).isMetBy(owners) })
}

// quorumsOverlap reports whether every read asks an owner of every completed write, whoever coordinates the two.
func (s *Settings) quorumsOverlap() bool {
	for _, reader := range s.Members {
		for _, writer := range s.Members {
			if !s.readQuorum(reader).overlaps(s.writeQuorum(writer), s.N) {
				return false
			}
		}
	}
	return true
}

// placeOwners reorders all members, which are in the order of the ring, so that the first of each region own the key.
func (s *Settings) placeOwners(order []protocols.NodeID) []protocols.NodeID {
	if s.Regions == nil {
		return order
	}
	var owners, fallbacks []protocols.NodeID
	for _, node := range order {
		if slices.ContainsFunc(s.Regions, func(r Region) bool { return slices.Contains(r.Nodes, node) && r.count(owners) < r.N }) {
			owners = append(owners, node)
		} else {
			fallbacks = append(fallbacks, node)
		}
	}
	return append(owners, fallbacks...)
}

// readReplication reads "n", "r", "w" and the regions into s, which has its members. Errors are recorded in r.
func (s *Settings) readReplication(r *protocols.ParameterReader) {
	if strings.Contains(r.Parameters["n"], ":") {
		s.readRegions(r)
	} else if s.N = int(r.Number("n", 1)); s.N > len(s.Members) {
		r.Fail("n", fmt.Sprintf("at most %d: a key has no more owners than there are nodes", len(s.Members)))
	} else if r.Parameters[protocols.RegionsParameter] != noRegions {
		r.Fail(protocols.RegionsParameter, `left out unless n gives the owners by region, such as "east:2,west:1"`, "n")
	}
	s.ReadLevel, s.R = s.readLevel(r, "r")
	s.WriteLevel, s.W = s.readLevel(r, "w")
}

// readRegions reads a value of "n" such as "east:2,west:1", and the region of each member.
func (s *Settings) readRegions(r *protocols.ParameterReader) {
	list := r.Parameters[protocols.RegionsParameter]
	names := strings.Split(strings.ReplaceAll(list, " ", ""), ",")
	if list == noRegions || len(names) != len(s.Members) {
		r.Fail(protocols.RegionsParameter, fmt.Sprintf(`the regions of the %d nodes in their order, such as "east,east,west"`, len(s.Members)), "n")
		return
	}
	nodesOf := map[string][]protocols.NodeID{}
	for i, name := range names {
		nodesOf[name] = append(nodesOf[name], s.Members[i])
	}
	for term := range strings.SplitSeq(strings.ReplaceAll(r.Parameters["n"], " ", ""), ",") {
		name, number, _ := strings.Cut(term, ":")
		owners, err := strconv.Atoi(number)
		if err != nil || owners < 1 || owners > len(nodesOf[name]) {
			r.Fail("n", fmt.Sprintf("a list of REGION:OWNERS with each region at most once, and from one owner to all its nodes; the nodes are in %s", list))
			return
		}
		s.Regions = append(s.Regions, Region{Nodes: nodesOf[name], N: owners})
		s.N += owners
		delete(nodesOf, name)
	}
}

// readLevel reads "r" or "w", which is either a level or a number. The other result is zero.
func (s *Settings) readLevel(r *protocols.ParameterReader, name string) (level string, size int) {
	level = r.Parameters[name]
	if level != localQuorum && level != eachQuorum {
		size, err := strconv.Atoi(level)
		if err != nil || size < 1 {
			r.Fail(name, fmt.Sprintf("a whole number from 1, %s or %s", localQuorum, eachQuorum))
		} else if size > s.N {
			r.Fail(name, fmt.Sprintf("at most n, which is %d", s.N), "n")
		}
		return "", size
	}
	switch {
	case s.Regions == nil:
		r.Fail(name, `a number unless n gives the owners by region, such as "east:2,west:1"`, "n")
	case s.Sloppy:
		r.Fail(name, "a number with sloppy=on: fallback nodes do not count towards a region's majority", "sloppy")
	case slices.ContainsFunc(s.Members, func(node protocols.NodeID) bool { return s.quorumAt(node, level, 0).Size == 0 }):
		r.Fail(name, fmt.Sprintf("a number or %s unless n gives owners to every region that has nodes", eachQuorum), "n")
	}
	return level, 0
}
