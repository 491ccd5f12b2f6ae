package offline

import (
	"context"
	"maps"
	"path"
	"slices"

	"quorumlab/protocols/zookeeper/tree"
)

// StateBefore returns the state before a deletion of the subtree at root, except that the subtree has each znode as the
// deletion has found it. No single moment has that: while the deletion goes on, it also removes what others write, and
// misses what they delete first.
func (f *Folder) StateBefore(ctx context.Context, d *Deletion, root string) (State, error) {
	meanwhile := concurrentChanges{
		session: d.First.Session, isTouched: map[string]bool{}, isReplaced: map[string]bool{},
		found: map[string]tree.Znode{}, taken: map[string]tree.Znode{},
	}
	if _, err := f.Replay(ctx, func(c Change) {
		if d.First.Zxid <= c.Zxid && c.Zxid <= d.Last.Zxid && !c.IsEphemeral && tree.IsInSubtree(c.Path, root) {
			meanwhile.add(&c)
		}
	}); err != nil {
		return State{}, err
	}
	state, err := f.StateAt(Point{Zxid: d.First.Zxid - 1})
	if err != nil {
		return state, err
	}
	err = meanwhile.applyTo(state.Tree)
	state.Header.Revision = uint64(state.Tree.Zxid)
	return state, err
}

// concurrentChanges is what other sessions have done to a subtree while one session was deleting it.
type concurrentChanges struct {
	session int64
	// isTouched holds the paths that were written or got a child, and isReplaced those that the session itself has created.
	isTouched, isReplaced map[string]bool
	// found holds those znodes as the session first deleted them, and taken the znodes that others first deleted.
	found, taken map[string]tree.Znode
}

func (m *concurrentChanges) add(c *Change) {
	_, isFound := m.found[c.Path]
	_, isTaken := m.taken[c.Path]
	switch {
	case c.Kind != changeKinds[tree.Deleted]:
		m.isTouched[c.Path] = true
		if c.Kind == changeKinds[tree.Created] {
			m.isTouched[path.Dir(c.Path)] = true
		}
		if c.Kind == changeKinds[tree.Created] && c.Session == m.session { // It has replaced the znode on purpose.
			m.isReplaced[c.Path] = true
			delete(m.found, c.Path)
		}
	case isFound || c.former.Path == "":
	case c.Session != m.session && !isTaken:
		m.taken[c.Path] = c.former
	case c.Session == m.session && m.isTouched[c.Path]:
		m.found[c.Path] = c.former
	}
}

// applyTo changes the tree from before the deletion.
func (m *concurrentChanges) applyTo(t *tree.Tree) error {
	draft := tree.DraftOf(t)
	var put func(z tree.Znode) error
	put = func(z tree.Znode) error {
		if _, exists := t.Stat(path.Dir(z.Path)); !exists {
			if parent, isKnown := m.taken[path.Dir(z.Path)]; isKnown {
				if err := put(parent); err != nil {
					return err
				}
			}
		}
		t.Zxid = max(t.Zxid, z.Czxid, z.Mzxid, z.Pzxid)
		return draft.Put([]tree.Znode{z}, t.Zxid)
	}
	for _, name := range slices.Sorted(maps.Keys(m.found)) {
		// If the session has deleted the znode twice, the application has created a poor substitute in between.
		before, existed := t.Stat(name)
		if z := m.found[name]; !existed || m.isReplaced[name] || z.Czxid == before.Czxid || m.taken[name].Czxid == before.Czxid {
			if err := put(z); err != nil {
				return err
			}
		}
	}
	for _, name := range slices.Backward(slices.Sorted(maps.Keys(m.taken))) {
		if stat, exists := t.Stat(name); exists && stat.Czxid == m.taken[name].Czxid && stat.NumChildren == 0 {
			if err := draft.Remove(name); err != nil {
				return err
			}
		}
	}
	t.CountQuotas()
	return nil
}
