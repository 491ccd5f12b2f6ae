package zkclient

import (
	"context"
	"crypto/sha1"
	"crypto/tls"
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"net"
	"slices"
	"strings"

	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/jute"
	"quorumlab/protocols/zookeeper/tree"
)

// Access says how a client connects, who it is, and who may use the znodes that it creates. The zero
// value connects without TLS and without a login.
type Access struct {
	// TLS configures TLS for all connections. If it is nil, they are not encrypted.
	TLS *tls.Config
	// Login is NAME:PASSWORD for ZooKeeper's digest scheme, or "". A login ends with its connection, so
	// it is the first request on each one. Servers accept any password: a wrong one makes the client
	// another user, whom ACLs reject.
	Login string
	// SASL makes the client prove Login by SASL with DIGEST-MD5 instead, as the user sasl:NAME. Servers
	// then reject a wrong password.
	SASL bool
	// ACL, if not nil, replaces the ACL of every znode that the client creates. Ephemeral sequential
	// znodes are also readable by everybody, because the next client in a lock's queue must watch them.
	ACL []tree.ACL
}

// dial opens a connection to the server at address.
func (a Access) dial(ctx context.Context, address string) (net.Conn, error) {
	if a.TLS != nil {
		return (&tls.Dialer{Config: a.TLS}).DialContext(ctx, "tcp", address)
	}
	return new(net.Dialer).DialContext(ctx, "tcp", address)
}

// loginXid is the Xid that ZooKeeper reserves for a login and its response.
const loginXid = -4

// appendLogin appends the request that logs in to buffer, if there is a login.
func (a Access) appendLogin(buffer []byte) []byte {
	if a.Login == "" || a.SASL {
		return buffer
	}
	login := tree.Operation{Op: tree.Authenticate, Identities: []tree.Identity{{Scheme: "digest", ID: a.Login}}}
	return jute.AppendRequest(buffer, &zookeeper.Request{Xid: loginXid, Operation: login})
}

// isLoginResponse reports whether a packet that follows the session handshake answers a login.
func isLoginResponse(packet []byte) bool {
	return len(packet) >= 4 && int32(binary.BigEndian.Uint32(packet)) == loginXid
}

// withACL returns operation with a.ACL in each of its parts that creates a znode.
func (a Access) withACL(operation tree.Operation) tree.Operation {
	switch {
	case a.ACL == nil:
	case operation.Op == tree.Multi:
		operation.Parts = slices.Clone(operation.Parts) // The client program still owns the original.
		for i, part := range operation.Parts {
			operation.Parts[i] = a.withACL(part)
		}
	case slices.Contains([]tree.Op{tree.Create, tree.CreateStat, tree.CreateContainer, tree.CreateTTL}, operation.Op):
		if operation.ACL = a.ACL; operation.Flags == tree.EphemeralSequential {
			operation.ACL = append(slices.Clone(a.ACL), tree.ACL{Permissions: tree.Read, Identity: tree.OpenACL()[0].Identity})
		}
	}
	return operation
}

// UserACL returns the ACL that gives all permissions to the user with the given login, NAME:PASSWORD,
// and none to anybody else. The scheme auth would also admit everybody who has the same client
// certificate.
func UserACL(login string) []tree.ACL {
	name, _, _ := strings.Cut(login, ":")
	sum := sha1.Sum([]byte(login))
	return []tree.ACL{{Permissions: tree.All, Identity: tree.Identity{Scheme: "digest", ID: name + ":" + base64.StdEncoding.EncodeToString(sum[:])}}}
}

// permissionLetters maps the letters of ZooKeeper's shell to the permissions that they stand for.
var permissionLetters = map[rune]tree.Permissions{
	'r': tree.Read, 'w': tree.Write, 'c': tree.CreateChildren, 'd': tree.DeleteChildren, 'a': tree.Admin,
}

// ParseACL parses an ACL as ZooKeeper's shell does: entries SCHEME:ID:PERMISSIONS, separated by commas.
// Its errors do not quote the text, in which a user may have put a password by mistake.
func ParseACL(text string) (acl []tree.ACL, err error) {
	for i, entry := range strings.Split(text, ",") {
		scheme, rest, _ := strings.Cut(entry, ":")
		id, letters, _ := strings.CutLast(rest, ":")
		if scheme == "" || letters == "" {
			return nil, fmt.Errorf("entry %d is not of the form SCHEME:ID:PERMISSIONS", i+1)
		}
		grant := tree.ACL{Identity: tree.Identity{Scheme: scheme, ID: id}}
		for _, letter := range letters {
			if permissionLetters[letter] == 0 {
				return nil, fmt.Errorf("the permissions of entry %d are not among the letters cdrwa", i+1)
			}
			grant.Permissions |= permissionLetters[letter]
		}
		acl = append(acl, grant)
	}
	return acl, nil
}
