package offline

import (
	"encoding/binary"
	"hash/maphash"
	"iter"
	"math"
	"strings"

	"quorumlab/protocols/support/pages"
	"quorumlab/protocols/zookeeper/tree"
)

// index returns a value for each znode at and below root, sorted by path, unless that value is empty. A slice or a map of
// Go would be several times as large as a tree of small znodes.
func (s State) index(root string, appendValue func([]byte, *tree.Znode) []byte) (index pages.Map) {
	var value []byte
	var z tree.Znode
	for z = range s.Tree.Znodes() {
		if !tree.IsInSubtree(z.Path, root) {
			continue
		}
		if value = appendValue(value[:0], &z); len(value) > 0 {
			index.Set(z.Path, string(value))
		}
	}
	return index
}

// A Subtree sums up a znode and all below it.
type Subtree struct {
	// Path is the path of its root.
	Path string `json:"path"`
	// Znodes is the number of its znodes.
	Znodes int `json:"znodes"`
	// Bytes is the size of their paths, data and ACLs.
	Bytes int64 `json:"bytes"`
}

// Subtrees returns the subtrees whose roots are the given path and the znodes at most depth levels below it, sorted by path.
func (s State) Subtrees(root string, depth int) iter.Seq[Subtree] {
	sizes := s.index(root, func(value []byte, z *tree.Znode) []byte { return binary.AppendUvarint(value, uint64(z.Size())) })
	depthMax := levelOf(root) + min(depth, math.MaxInt32/2)
	return func(yield func(Subtree) bool) {
		for path, size := range sizes.All() {
			if levelOf(path) > depthMax {
				continue
			}
			sum := Subtree{Path: path}
			if path != "/" { // The root has the prefix of its own descendants.
				sum.add(size)
			}
			for size := range sizes.Values(strings.TrimSuffix(path, "/") + "/") {
				sum.add(size)
			}
			if !yield(sum) {
				return
			}
		}
	}
}

func (s *Subtree) add(size string) {
	bytes, _ := binary.Uvarint([]byte(size))
	s.Znodes++
	s.Bytes += int64(bytes)
}

// levelOf returns 0 for the root, 1 for its children, and so on.
func levelOf(path string) int { return strings.Count(strings.TrimSuffix(path, "/"), "/") }

// Fingerprints is what Compare needs of a state, so that two trees are never in memory together.
type Fingerprints struct {
	// znodes holds for each path a byte that is 1 for an ephemeral znode, and a hash of each of comparedFields.
	znodes   pages.Map
	isBackup bool
}

var comparedFields = [...]string{"data", "acl", "version", "owner", "czxid"}

// hashBytes is the size of a field's hash. A difference goes unnoticed once in 2^48 times, and not again in the next run.
const hashBytes = 6

var hashSeed = maphash.MakeSeed()

// Fingerprints returns those of the znodes at and below root, except for the list of servers.
func (s State) Fingerprints(root string) Fingerprints {
	return Fingerprints{isBackup: s.IsBackup, znodes: s.index(root, func(value []byte, z *tree.Znode) []byte {
		if z.Path == "/zookeeper/config" {
			return nil
		}
		var acl uint64
		for _, entry := range z.ACL {
			acl = hashOf(acl, entry)
		}
		value = append(value, byte(min(z.Session, 1)))
		for _, hash := range [len(comparedFields)]uint64{
			hashOf(z.Data, z.NoData), acl, hashOf(z.Version, z.Aversion), hashOf([2]int64{z.Session, z.TTL}, z.Container), hashOf(z.Czxid, 0),
		} {
			value = binary.LittleEndian.AppendUint64(value, hash)[:len(value)+hashBytes]
		}
		return value
	})}
}

func hashOf[A, B comparable](a A, b B) uint64 {
	return maphash.Comparable(hashSeed, struct {
		a A
		b B
	}{a, b})
}

// A Difference is a znode that two states do not have alike.
type Difference struct {
	// Path is the znode's path.
	Path string `json:"path"`
	// Kind is "removed" if only the first state has it, "added" if only the second has, and otherwise "changed".
	Kind string `json:"kind"`
	// Fields names what has changed: data, acl, version, owner or czxid.
	Fields []string `json:"fields,omitempty"`
}

// Compare returns the differences between two states, sorted by path. It leaves out ephemeral znodes if either is from a backup.
func Compare(a, b Fingerprints) iter.Seq[Difference] {
	return func(yield func(Difference) bool) {
		nextA, stopA := iter.Pull2(a.all(!b.isBackup))
		defer stopA()
		nextB, stopB := iter.Pull2(b.all(!a.isBackup))
		defer stopB()
		pathA, before, hasA := nextA()
		pathB, after, hasB := nextB()
		for hasA || hasB {
			var d Difference
			switch {
			case !hasB || hasA && pathA < pathB:
				d = Difference{Path: pathA, Kind: "removed"}
				pathA, before, hasA = nextA()
			case !hasA || pathB < pathA:
				d = Difference{Path: pathB, Kind: "added"}
				pathB, after, hasB = nextB()
			default:
				if fields := differentFields(before, after); fields != nil {
					d = Difference{pathA, "changed", fields}
				}
				pathA, before, hasA = nextA()
				pathB, after, hasB = nextB()
			}
			if d.Kind != "" && !yield(d) {
				return
			}
		}
	}
}

// all returns the paths with their hashes.
func (f Fingerprints) all(withEphemerals bool) iter.Seq2[string, string] {
	return func(yield func(path, hashes string) bool) {
		for path, value := range f.znodes.All() {
			if (withEphemerals || value[0] == 0) && !yield(path, value[1:]) {
				return
			}
		}
	}
}

func differentFields(a, b string) (fields []string) {
	for i, name := range comparedFields {
		if a[i*hashBytes:][:hashBytes] != b[i*hashBytes:][:hashBytes] {
			fields = append(fields, name)
		}
	}
	return fields
}
