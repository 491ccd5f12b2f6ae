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
// it proves nothing about the user.
func (p *Port) OwnsRoot(login string) bool {
	var acl []tree.ACL
	p.inspect(func(s inspectableServer) {
		if replica, ok := protocols.As[protocols.Replica](s); ok {
			root := tree.Operation{Op: tree.GetACL, Path: "/", Identities: []tree.Identity{{Scheme: "super"}}}
			acl = replica.StateMachine().(*tree.Tree).Read(0, root).ACL
		}
	})
	return slices.ContainsFunc(acl, func(entry tree.ACL) bool {
		return entry.Permissions&tree.All == tree.All && entry.Identity.Scheme == "digest" && isSameDigest(entry.Identity.ID, digestOf(login))
	})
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

// recordLogin marks the client as logged in if one of the identities that it has proved belongs to
// a required authentication scheme. Only the connection's reading goroutine calls it.
func (c *connection) recordLogin(identities []tree.Identity) {
	c.loggedIn = c.loggedIn || slices.ContainsFunc(identities, func(who tree.Identity) bool { return slices.Contains(c.port.config.RequireAuth, who.Scheme) })
}

// lacksLogin reports whether a request must be refused because the server requires a login and the
// client has not logged in. As in ZooKeeper, that includes pings, and a login ends with its
// connection.
func (c *connection) lacksLogin(op tree.Op) bool {
	return len(c.port.config.RequireAuth) > 0 && !c.loggedIn && op != tree.Authenticate
}

// refuseWithoutLogin rejects a request, the argument `refused`, because the client has not logged
// in. It then waits until the connection has been closed. As in ZooKeeper, the session stays alive,
// so that the client can reconnect and log in.
//
// Responses must stay in order, so the requests that were read just before the rejected one are
// still passed to the node. earlierCalls holds their messages, `earlier` holds their entries for
// the list of unanswered requests, and earlierBytes is their total size. A ping is sent after them
// as a placeholder, and the node's answer to the ping is replaced by the error.
func (c *connection) refuseWithoutLogin(earlierCalls []protocols.Message, earlier []pendingRequest, earlierBytes int, refused pendingRequest) error {
	refused.code = tree.AuthRequired
	ping := zookeeper.Request{Xid: refused.xid, Operation: tree.Operation{Op: zookeeper.Ping}}
	c.deliver(append(earlierCalls, ping), append(earlier, refused), earlierBytes+refused.bytes)
	<-c.closed
	return nil
}

// AuditAdmin records a request at the admin address in the audit log, if there is one.
func (p *Port) AuditAdmin(user, address, operation, result string) {
	if p.config.Audit == nil {
		return
	}
	a := &auditBuffer{who: []auditField{{"user", user}, {"ip", address}}}
	a.addLine(result, auditField{"operation", operation})
	p.writeAudit(a)
}
