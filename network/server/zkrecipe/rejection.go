package zkrecipe

import (
	"context"
	"errors"
	"slices"
	"time"

	"quorumlab/network/server/zkclient"
	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/tree"
)

// permanentCodes are the errors that a server would give again if the request were repeated.
var permanentCodes = []tree.Code{tree.NoAuth, tree.AuthRequired, tree.InvalidACL, tree.NoChildrenForEphemerals, tree.QuotaExceeded}

// newApplication returns an Application that runs a recipe, which uses the given session. If a
// server rejects the login or a request for good, it calls fail with a zkclient.Error.
func (c Client) newApplication(recipe protocols.Node, session *zookeeper.Session, fail context.CancelCauseFunc) *zkclient.Application {
	app := zkclient.NewApplication(&rejectionFilter{recipe: recipe, session: session, fail: fail}, c.Servers)
	app.Access, app.OnLoginRejected = c.Access, fail
	return app
}

// rejectionOrErr returns the zkclient.Error with which ctx was canceled, or else the error of ctx.
func rejectionOrErr(ctx context.Context) error {
	if rejection, ok := errors.AsType[zkclient.Error](context.Cause(ctx)); ok {
		return rejection
	}
	return ctx.Err()
}

// A rejectionFilter keeps permanent errors from a recipe. The recipes are written for servers that
// permit everything, and would repeat a rejected request forever.
type rejectionFilter struct {
	recipe  protocols.Node
	session *zookeeper.Session
	fail    context.CancelCauseFunc
	// earlier is the permanent error of a request that was followed by another one, or OK. A lock
	// creates all its ancestors at once, and needs no permission for those that exist.
	earlier tree.Code
}

// Step passes an event to the recipe, unless it is a permanent error that the recipe cannot get past.
func (f *rejectionFilter) Step(now time.Duration, event protocols.Event, out *protocols.Effects) {
	received, _ := event.(protocols.Received)
	if response, ok := received.Message.(zookeeper.Response); ok && response.Xid > 0 {
		code := permanentCode(response.Result)
		if code == tree.OK && response.Result.Code == tree.NoNode {
			code = f.earlier // The parent is missing because it could not be created.
		}
		if f.earlier = tree.OK; response.Xid != f.session.LastXid {
			f.earlier = code
		} else if code != tree.OK {
			f.fail(zkclient.Error{Code: code})
			return
		}
	}
	f.recipe.Step(now, event, out)
}

// permanentCode returns the first permanent error in a result or its parts, or OK.
func permanentCode(result tree.Result) tree.Code {
	for _, part := range append([]tree.Result{result}, result.Parts...) {
		if slices.Contains(permanentCodes, part.Code) {
			return part.Code
		}
	}
	return tree.OK
}
