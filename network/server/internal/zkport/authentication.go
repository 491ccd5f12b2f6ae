package zkport

import (
	"crypto/sha1"
	"crypto/subtle"
	"encoding/base64"
	"slices"
	"strings"

	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/tree"
)

// digestOf converts login, "user:password", to "user:hash", the ID by which ZooKeeper's digest
// scheme names the user in an ACL.
func digestOf(login string) string {
	user, _, _ := strings.Cut(login, ":")
	sum := sha1.Sum([]byte(login))
	return user + ":" + base64.StdEncoding.EncodeToString(sum[:])
}

// isSameDigest compares two digests in a time that does not depend on where they differ.
func isSameDigest(a, b string) bool { return subtle.ConstantTimeCompare([]byte(a), []byte(b)) == 1 }

// IsSuperuser reports whether login, "user:password", is that of ZooKeeper's superuser
// (Config.SuperDigest).
func (p *Port) IsSuperuser(login string) bool {
	return isSameDigest(digestOf(login), p.config.SuperDigest)
}

// OwnsRoot reports whether the ACL of the root znode grants all permissions to login,
// "user:password", by ZooKeeper's digest scheme. An entry for world:anyone does not count, because
// it proves nothing about the user. Nor does the tree of a restarted server before it has caught up,
// because its ACL may have been revoked long ago. isCurrent is true if the caller knows that it has.
func (p *Port) OwnsRoot(login string, isCurrent bool) (isOwner bool) {
	digest := digestOf(login)
	grantsAll := func(entry tree.ACL) bool {
		return entry.Permissions&tree.All == tree.All && entry.Identity.Scheme == "digest" && isSameDigest(entry.Identity.ID, digest)
	}
	p.inspect(func(s inspectableServer) {
		if replica, ok := protocols.As[protocols.Replica](s); ok {
			root := tree.Operation{Op: tree.GetACL, Path: "/", Identities: []tree.Identity{{Scheme: "super"}}}
			acl := replica.StateMachine().(*tree.Tree).Read(0, root).ACL
			// Status visits the whole tree and all watchers, so an unauthenticated client's guess must not get that far.
			isOwner = slices.ContainsFunc(acl, grantsAll) && (isCurrent || s.Status().HasCaughtUp)
		}
	})
	return isOwner
}

// skipACLIdentity is given to every connection if Config.SkipACL is true. It is replicated with the
// session, so all replicas decide alike, whatever their own configuration says. It lasts until the
// client reconnects. Its ID sets it apart from the identity of a real superuser.
var skipACLIdentity = tree.Identity{Scheme: "super", ID: "skipACL"}

// hideSkipACL returns a response to WhoAmI without skipACLIdentity, which the client has not proved.
func hideSkipACL(response zookeeper.Response) zookeeper.Response {
	response.Result.Identities = slices.DeleteFunc(slices.Clone(response.Result.Identities), func(who tree.Identity) bool { return who == skipACLIdentity })
	return response
}

// errAwaitsRestore closes a connection because the server accepts no clients until a backup has
// been restored.
var errAwaitsRestore = newDropError(reasonAwaitsRestore, "the server accepts no clients until a backup has been restored")

// addAuth handles an Authenticate request. It returns the request that the node gets instead, and the
// result for the client if the node's does not count.
func (c *connection) addAuth(call zookeeper.Request) (zookeeper.Request, *tree.Result) {
	wasUnauthenticated := c.pendingLogin != nil
	operation, code := c.logIn(c.authenticate(call.Operation.Identities[0]))
	if wasUnauthenticated {
		return zookeeper.Request{Operation: operation}, &tree.Result{Op: tree.Authenticate, Code: code}
	}
	call.Operation.Identities = operation.Identities // If there are none, the node refuses the request.
	return call, nil
}

// endsConnection reports whether the port closes the connection after its response to the request.
func (r *pendingRequest) endsConnection() bool {
	return r.code == tree.AuthRequired || r.loginResult != nil && r.loginResult.Code != tree.OK
}

// loginResponse returns the response to a step of a login, given the code with which the node has
// answered the request that it got instead.
func (r *pendingRequest) loginResponse(code tree.Code) zookeeper.Response {
	result := *r.loginResult
	if result.Code == tree.OK && code != tree.OK { // The session has expired or moved, for example.
		result = tree.Result{Op: result.Op, Code: code, NoData: true}
	}
	return zookeeper.Response{Xid: r.xid, Result: result}
}
