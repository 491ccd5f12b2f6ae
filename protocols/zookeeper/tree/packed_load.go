package tree

import (
	"errors"
	"fmt"
	"iter"
	"slices"

	"quorumlab/protocols/internal/ordered"
	"quorumlab/protocols/support/pages"
)

// PackedLoad is a Load whose znodes are in the form and the order in which a tree stores them. It is about ten
// times cheaper to send and to execute, which matters while clients wait. All parts must be of this type.
type PackedLoad struct {
	// Load has no Nodes.
	Load
	// Packed holds the key and the encoding of each znode, each preceded by its length.
	Packed string
}

// Size returns the approximate size of the znodes in bytes.
func (l PackedLoad) Size() int { return len(l.Packed) }

// errPackedLoad is the error for parts that Draft.Parts has not made.
var errPackedLoad = errors.New("the packed znodes are malformed")

// addPacked adds the znodes of a part. Like ValidateSnapshot, it checks only what could make the tree panic.
func (t *Tree) addPacked(l *PackedLoad) error {
	if l.Part == 1 {
		t.Nodes = pages.Map{} // The parts bring the built-in znodes, each at its place in the order.
	}
	scanner := pages.Scanner{Rest: l.Packed}
	err := t.Nodes.Append(func(yield func(key, packed string) bool) {
		for scanner.Rest != "" && !scanner.Failed {
			key, packed := scanner.Text(), scanner.Text()
			scanner.Failed = scanner.Failed || !canUnpack(packed) || !t.indexPacked(key, packed) || !yield(key, packed)
		}
	})
	if err != nil || scanner.Failed {
		return errPackedLoad
	}
	for z := range New().Znodes() {
		if _, exists := t.Znode(z.Path); !exists && (l.Last || z.Path == "/") {
			return errPackedLoad
		}
	}
	return nil
}

// indexPacked adds a znode to the index of those with an owner. It returns false if its session is not open.
func (t *Tree) indexPacked(key, packed string) bool {
	var n node
	d := decoder(packed)
	d.numbers(&n)
	if n.Owner == 0 {
		return true
	}
	t.addOwned(n.Owner, pathOf(key))
	_, isOpen := t.Sessions[n.Owner]
	return isOpen || !n.isEphemeral()
}

// A Draft is a tree that is put together from the data of another server, and can follow changes to that data. After an
// error it must not be used again.
type Draft struct{ tree *Tree }

// NewDraft returns a draft with the built-in znodes.
func NewDraft() Draft { return Draft{New()} }

// DraftOf returns a draft through which the znodes of t are changed. It does not keep t.Bytes up to date.
func DraftOf(t *Tree) Draft { return Draft{t} }

// Size returns the size of the znodes.
func (d Draft) Size() (size Size) {
	for z := range d.tree.Znodes() {
		size.Add(&z)
	}
	return size
}

// Copy returns a draft that later changes to d do not affect. It is cheap.
func (d Draft) Copy() Draft {
	t := New()
	t.Restore(d.tree.BaseSnapshot())
	return Draft{t}
}

// OpenSession adds a session.
func (d Draft) OpenSession(s LoadedSession) { d.tree.addSession(s) }

// Put adds or replaces znodes. It returns an error if one is invalid, lacks its parent or its session, or has
// a zxid above maxZxid.
func (d Draft) Put(nodes []Znode, maxZxid int64) error {
	return d.tree.addZnodes(nodes, maxZxid, func(string) bool { return true })
}

// Remove deletes a znode if it exists. It returns an error if that is built in or has children.
func (d Draft) Remove(path string) error {
	t := d.tree
	n, exists := t.node(path)
	if !exists || !ValidPath(path) {
		return nil
	} else if n.Children > 0 || isBuiltin(path) {
		return fmt.Errorf("the znode %q cannot be removed", path)
	}
	t.Nodes.Remove(nodeKey(path))
	t.removeOwned(n.Owner, path)
	above, _, _ := splitPath(path)
	parent, _ := t.node(above)
	parent.Children--
	t.Nodes.Set(nodeKey(above), parent.pack())
	return nil
}

// entryBytes is about the size of a session, or of a znode's numbers.
const entryBytes = 40

// Parts counts the quotas, and returns the commands that load the draft, which must not be changed afterwards. They have the
// Backup, Zxid and Time of head, and about partBytes each. Where a part ends does not depend on the znodes' numbers, so a
// load may be continued from a draft that differs in those.
func (d Draft) Parts(head Load, partBytes int) iter.Seq[PackedLoad] {
	t := d.tree
	t.CountQuotas()
	return func(yield func(PackedLoad) bool) {
		part, bytes := head, 0
		var buffer []byte
		flush := func(isLast bool) bool {
			part.Part++
			part.Last = isLast
			full := PackedLoad{Load: part, Packed: string(buffer)}
			part.Sessions = nil
			buffer = buffer[:0]
			bytes = 0
			return yield(full)
		}
		for key, packed := range t.Nodes.All() {
			if bytes >= partBytes && !flush(false) {
				return
			}
			buffer = appendText(appendText(buffer, key), packed)
			bytes += entryBytes + len(key) + len(packed) - numbersBytes(packed)
			if key != "" {
				continue
			}
			// The sessions follow the root, so that the tree never lacks it, and precede their znodes.
			for ids := range slices.Chunk(ordered.Keys(t.Sessions), max(partBytes/entryBytes, 1)) {
				if len(part.Sessions) > 0 && !flush(false) {
					return
				}
				for _, id := range ids {
					part.Sessions = append(part.Sessions, LoadedSession{ID: id, Password: t.Sessions[id].Password, Timeout: t.Sessions[id].Timeout})
				}
			}
		}
		flush(true)
	}
}
