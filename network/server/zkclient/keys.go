package zkclient

import (
	"context"
	"fmt"
	"time"

	"quorumlab/network/tcp"
	"quorumlab/protocols"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/tree"
)

// An Error is an error code with which a server rejected an operation.
type Error struct {
	// Code is ZooKeeper's error code, such as tree.NoAuth.
	Code tree.Code
}

// Error returns a message that contains the numeric ZooKeeper error code.
func (e Error) Error() string {
	return fmt.Sprintf("the server answered with ZooKeeper's error code %d", e.Code)
}

// Do executes a kv.Command or a kv.Transaction on znodes, where the key a/b is the znode /a/b, and returns
// its kv.Result or kv.TransactionResult. The command takes effect at most once, because each write is
// conditional on the versions that were read before it.
//
// If the error matches tcp.ErrUnknown, the command may have taken effect. After any other error, such as
// an Error, it has had no effect.
func (c *Client) Do(ctx context.Context, command protocols.Command) (protocols.Result, error) {
	for {
		current, err := c.ReadAll(ctx, zookeeper.ReadOperation(command))
		if err != nil {
			return nil, err
		}
		write, result, changesData := zookeeper.WriteOperation(command, current)
		if _, isSingle := command.(kv.Command); isSingle && !changesData && !c.options.ConfirmsReads {
			return result, nil
		}
		if conflict, err := c.WriteAll(ctx, write); !conflict {
			return result, err
		}
	}
}

// ReadAll executes a batch of ZooKeeper reads, as built by zookeeper.ReadOperation, and returns the
// result of each. It sends the reads one by one. Unless the client allows stale reads
// (Options.LocalReads), it first sends a sync. The Code of each result is OK or NoNode.
func (c *Client) ReadAll(ctx context.Context, read tree.Operation) ([]tree.Result, error) {
	if !c.options.LocalReads {
		if err := c.sync(ctx, read.Parts[0].Path); err != nil {
			return nil, err
		}
	}
	results := make([]tree.Result, len(read.Parts))
	for i, part := range read.Parts {
		if part.Op != tree.GetData {
			part.Op = tree.Exists // A client may create children of a znode that it is not allowed to list.
		}
		var err error
		if results[i], err = c.read(ctx, part, false); err != nil {
			return nil, err
		}
	}
	return results, nil
}

// sync waits until the client's server has applied every write that was acknowledged before the call.
func (c *Client) sync(ctx context.Context, path string) error {
	_, err := c.read(ctx, tree.Operation{Op: tree.Sync, Path: path}, false)
	return err
}

// read executes a read-only operation, and turns every code except OK and NoNode into an Error.
func (c *Client) read(ctx context.Context, operation tree.Operation, watch bool) (tree.Result, error) {
	result, _, err := c.call(ctx, operation, watch)
	if err == nil && result.Code != tree.OK && result.Code != tree.NoNode {
		err = Error{result.Code}
	}
	return result, err
}

// WriteAll executes a ZooKeeper multi, as zookeeper.WriteOperation builds it, at most once. It
// reports a conflict if the multi had no effect because a znode has changed since it was read. If
// the error matches tcp.ErrUnknown, the multi may have taken effect; after any other error it has
// not.
func (c *Client) WriteAll(ctx context.Context, write tree.Operation) (conflict bool, err error) {
	result, lostAttempt, err := c.call(ctx, write, false)
	code := result.Code
	for _, part := range result.Parts {
		if part.Code != tree.OK {
			code = part.Code // The parts after the first failure only say that they were not tried.
			break
		}
	}
	if err == nil && code != tree.OK {
		err = Error{code}
	}
	switch conflict = zookeeper.IsConflict(code); {
	case lostAttempt && conflict:
		return false, fmt.Errorf("%w: the connection broke, and the znode was changed by this write or by another", tcp.ErrUnknown)
	case lostAttempt && err != nil:
		return false, fmt.Errorf("%w: %w", tcp.ErrUnknown, err)
	case conflict:
		return true, nil
	}
	return false, err
}

// Children returns the names of a znode's children. It first issues ZooKeeper's sync, so that the
// server has caught up with the leader. It returns no names if the znode does not exist.
func (c *Client) Children(ctx context.Context, path string) ([]string, error) {
	if err := c.sync(ctx, path); err != nil {
		return nil, err
	}
	result, err := c.read(ctx, tree.Operation{Op: tree.GetChildren, Path: path}, false)
	return result.Children, err
}

// A Znode is the state of a watched path at one moment.
type Znode struct {
	// Exists is true if there is a znode at the path. Otherwise the other fields are zero.
	Exists bool
	// Data is the znode's value.
	Data string
	// Version is the number of times that the value was replaced.
	Version int32
	// Zxid is the zxid of the last change of the value.
	Zxid int64
}

// Watch calls onChange with the current state of a path, and again after each change, until onChange
// returns false or ctx is canceled. Of several changes in quick succession it may report only the last.
func (c *Client) Watch(ctx context.Context, path string, onChange func(Znode) bool) error {
	if err := c.sync(ctx, path); err != nil {
		return err
	}
	var previous *Znode
	for {
		var changed <-chan struct{}
		c.app.Do(func(time.Duration, *protocols.Effects) { changed = c.node.changed })
		current, err := c.readAndWatch(ctx, path)
		if err != nil {
			return err
		}
		if (previous == nil || current != *previous) && !onChange(current) {
			return nil
		}
		previous = &current
		if _, _, err := receive(ctx, c, changed); err != nil {
			return err
		}
	}
}

// readAndWatch returns the state of a path, and sets a watch for its next change.
func (c *Client) readAndWatch(ctx context.Context, path string) (Znode, error) {
	for {
		result, err := c.read(ctx, tree.Operation{Op: tree.GetData, Path: path}, true)
		if err != nil || result.Code == tree.OK {
			return Znode{Exists: err == nil, Data: result.Data, Version: result.Stat.Version, Zxid: result.Stat.Mzxid}, err
		}
		// Only Exists sets a watch on a missing znode. If the znode was created meanwhile, it is read again.
		if result, err = c.read(ctx, tree.Operation{Op: tree.Exists, Path: path}, true); err != nil || result.Code == tree.NoNode {
			return Znode{}, err
		}
	}
}
