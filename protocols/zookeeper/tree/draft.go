package tree

import "fmt"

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
