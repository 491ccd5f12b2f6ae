package door

import (
	"iter"
	"math"

	"quorumlab/protocols"
	"quorumlab/protocols/machine"
	"quorumlab/protocols/zookeeper/tree"
)

// This file has what differs between the two state machines that are served, in how operators copy
// and compare what they hold: a journal of keys, and the coordination service's tree of znodes.

// trees reports whether the znode tree is served.
func (d *Door) trees() bool { return d.config.Figures != nil }

// held returns the state machine that a node replicates, nil if it does not show one.
func held(node protocols.Node) protocols.StateMachine {
	if replica, ok := protocols.As[protocols.Replica](node); ok {
		return replica.Replicated()
	}
	return nil
}

// copyFrom returns a state machine restored from a snapshot of another one like it.
func copyFrom(like protocols.StateMachine, snapshot protocols.Record) protocols.StateMachine {
	var copied protocols.StateMachine = machine.NewJournal()
	if _, ok := like.(*tree.Tree); ok {
		copied = tree.New()
	}
	copied.Restore(snapshot)
	return copied
}

// entries returns the users' keys and their values, in order.
func entries(journal *machine.Journal) iter.Seq2[string, string] {
	return func(yield func(string, string) bool) {
		for key, value := range journal.Values.All() {
			if !internal(key) && !yield(key, value) {
				return
			}
		}
	}
}

// linesOf returns the backup lines of a state machine.
func linesOf(copied protocols.StateMachine) iter.Seq[backupLine] {
	return func(yield func(backupLine) bool) {
		switch m := copied.(type) {
		case *machine.Journal:
			for key, value := range entries(m) {
				if !yield(backupLine{Key: key, Value: ValueOf(value)}) {
					return
				}
			}
		case *tree.Tree:
			for z := range m.Znodes() {
				if !yield(backupLine{znode: lineOf(z), Value: ValueOf(z.Data)}) {
					return
				}
			}
		}
	}
}

// znode is a znode in a backup, without its data, using the names that its clients know.
type znode struct {
	Path string `json:"path,omitempty"`
	// Null data are not the same as none.
	Null bool `json:"null,omitempty"`
	// ACL is left out if everybody may do everything.
	ACL   []grant `json:"acl,omitempty"`
	Czxid int64   `json:"czxid,omitempty"`
	Mzxid int64   `json:"mzxid,omitempty"`
	Pzxid int64   `json:"pzxid,omitempty"`
	Ctime int64   `json:"ctime,omitempty"`
	Mtime int64   `json:"mtime,omitempty"`
	// Creates counts the children ever created.
	Version   int32 `json:"version,omitempty"`
	Creates   int32 `json:"creates,omitempty"`
	Aversion  int32 `json:"aversion,omitempty"`
	Container bool  `json:"container,omitempty"`
	TTL       int64 `json:"ttl,omitempty"`
}

// grant is an entry of an ACL; the Value is the identity's.
type grant struct {
	Permissions int32  `json:"perms"`
	Scheme      string `json:"scheme"`
	Value
}

func lineOf(z tree.Znode) znode {
	line := znode{
		Path: z.Path, Null: z.NoData, Czxid: z.Czxid, Mzxid: z.Mzxid, Pzxid: z.Pzxid, Ctime: z.Ctime, Mtime: z.Mtime,
		Version: z.Version, Creates: z.Creates, Aversion: z.Aversion, Container: z.Container, TTL: z.TTL,
	}
	for _, a := range z.ACL {
		line.ACL = append(line.ACL, grant{Permissions: int32(a.Permissions), Scheme: a.Identity.Scheme, Value: ValueOf(a.Identity.ID)})
	}
	return line
}

// node returns the znode with its data.
func (z *znode) node(data string) (tree.Znode, error) {
	node := tree.Znode{
		Path: z.Path, Data: data, NoData: z.Null, Czxid: z.Czxid, Mzxid: z.Mzxid, Pzxid: z.Pzxid, Ctime: z.Ctime, Mtime: z.Mtime,
		Version: z.Version, Creates: z.Creates, Aversion: z.Aversion, Container: z.Container, TTL: z.TTL,
	}
	for _, a := range z.ACL {
		id, err := a.String()
		if err != nil {
			return node, err
		}
		node.ACL = append(node.ACL, tree.ACL{Permissions: tree.Permissions(a.Permissions), Identity: tree.Identity{Scheme: a.Scheme, ID: id}})
	}
	return node, nil
}

// restoreTree writes a backup into a cluster that has no znodes, or was interrupted while
// restoring the same backup. It accepts no clients until the restore is done.
func (d *Door) restoreTree(r *request) (any, error) {
	if err := d.catchUp(r); err != nil {
		return nil, err
	}
	var there tree.Loaded
	if copied := copyOf(r.Context(), r.node, false).machine; copied == nil {
		return nil, stopped()
	} else {
		there = copied.(*tree.Tree).Loaded
	}
	load, written := tree.Load{}, 0
	_, count, err := ReadBackup(r.Body, func(first Backup, part Part) error {
		defer r.next()
		if len(part.Puts) > 0 {
			return wrongMachine("keys", "znodes")
		}
		if load.Part++; load.Part == 1 {
			load.Backup, load.Time = part.SHA256[:32], first.Time.UnixMilli()
			load.Zxid = int64(min(first.Revision, math.MaxInt64))
		}
		if load.Backup == there.Backup && load.Part <= there.Parts {
			return nil
		}
		load.Nodes, load.Last = part.Znodes, part.Last
		result, err := d.ask(r, "load", 0, d.request.Add(1), load)
		if err != nil {
			return err
		}
		if why := result.(tree.Loaded).Error; why == tree.Full {
			return full(why)
		} else if why != "" {
			return &Fault{Kind: "bad-request", Done: "no", Message: why}
		}
		written += len(part.Znodes)
		return nil
	})
	return Restored{Count: count, Written: written}, interrupted(err)
}
