package zkclient

import (
	"context"
	"path"
	"sync"

	"quorumlab/protocols/zookeeper/tree"
)

// deletesInFlightMax is about how many requests DeleteAll has unanswered. Servers put those into common log entries.
const deletesInFlightMax = 256

// DeleteAll deletes a znode and all below it, also what appears meanwhile. It calls onDeleted for each, from several goroutines.
// After an error a part may be gone.
//
// Each znode takes a request of its own, and children are listed in parts, so no limit of the servers depends on the subtree's size.
func (c *Client) DeleteAll(ctx context.Context, name string, onDeleted func()) error {
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	slots := make(chan struct{}, deletesInFlightMax)
	var remove func(name string)
	remove = func(name string) {
		for {
			result, lostAttempt, err := c.call(ctx, tree.Operation{Op: tree.Delete, Path: name, Version: -1}, false)
			switch {
			case err != nil:
			case result.Code == tree.OK, result.Code == tree.NoNode && lostAttempt:
				onDeleted()
				return
			case result.Code == tree.NoNode:
				return
			case result.Code == tree.NotEmpty:
				result, err = c.read(ctx, tree.Operation{Op: tree.GetChildren, Path: name, Data: tree.FirstChildren}, false)
			default:
				err = Error{result.Code}
			}
			if err != nil {
				fail(err)
				return
			}
			var children sync.WaitGroup
			for _, child := range result.Children {
				select {
				case slots <- struct{}{}:
					children.Go(func() {
						remove(path.Join(name, child))
						<-slots
					})
				default: // Waiting for a slot could deadlock, since ancestors hold theirs.
					remove(path.Join(name, child))
				}
			}
			children.Wait()
		}
	}
	remove(name)
	return context.Cause(ctx)
}
