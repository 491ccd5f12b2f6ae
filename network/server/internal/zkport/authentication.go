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

// digestOf returns user:digest for user:password, as an ACL names the user.
func digestOf(login string) string {
	user, _, _ := strings.Cut(login, ":")
	sum := sha1.Sum([]byte(login))
	return user + ":" + base64.StdEncoding.EncodeToString(sum[:])
}

// isSameDigest compares two digests in a time that does not depend on where they differ.
func isSameDigest(a, b string) bool { return subtle.ConstantTimeCompare([]byte(a), []byte(b)) == 1 }

// IsSuperuser reports whether the given user:password is that of ZooKeeper's superuser, as
// configured in Config.SuperDigest.
func (p *Port) IsSuperuser(login string) bool {
	return isSameDigest(digestOf(login), p.config.SuperDigest)
}

// OwnsRoot reports whether the ACL of the root znode gives all permissions to the digest of
// user:password. An entry for world:anyone does not count, because it proves nothing.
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

// errAwaitsRestore closes a connection because the server accepts no clients until a backup has
// been restored.
var errAwaitsRestore = newDropError(reasonAwaitsRestore, "the server accepts no clients until a backup has been restored")

// recordLogin marks the client as logged in if one of the identities that it has proved belongs to
// a required authentication scheme. Only the connection's reading goroutine calls it.
func (c *connection) recordLogin(proved []tree.Identity) {
	c.loggedIn = c.loggedIn || slices.ContainsFunc(proved, func(who tree.Identity) bool { return slices.Contains(c.port.config.RequireAuth, who.Scheme) })
}

// lacksLogin reports whether a request must be refused because the server requires a login and the
// client has not logged in. As in ZooKeeper, that includes pings, and a login ends with its
// connection.
func (c *connection) lacksLogin(op tree.Op) bool {
	return len(c.port.config.RequireAuth) > 0 && !c.loggedIn && op != tree.Authenticate
}

// refuseWithoutLogin refuses a request, given as the last argument, because the client has not
// logged in. The other arguments are the requests that were read before it in the same batch: their
// messages, their bookkeeping and their total size. It queues those for the node, followed by a
// ping in the place of the refused request, so that the refusal is answered in order.
//
// It reads nothing more, and returns when the refusal has been sent and the connection closed. As
// in ZooKeeper, the session lasts until its timeout, so that its owner can reconnect and log in.
func (c *connection) refuseWithoutLogin(calls []protocols.Message, earlier []pendingRequest, bytes int, refused pendingRequest) error {
	refused.code = tree.AuthRequired
	ping := zookeeper.Request{Xid: refused.xid, Operation: tree.Operation{Op: zookeeper.Ping}}
	c.deliver(append(calls, ping), append(earlier, refused), bytes+refused.bytes)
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
