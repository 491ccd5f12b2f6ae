package zkmodel

import (
	"slices"
	"strconv"
	"strings"

	"quorumlab/protocols/zookeeper/tree"
)

// anyone is the identity that every client has.
var anyone = tree.Identity{Scheme: "world", ID: "anyone"}

// identityBytesMax is the service's limit on the size of a session's identities. The model counts
// only their names, so it is right only for identities that are far from the limit.
const identityBytesMax = 4096

// permits reports whether an ACL gives a client with the given identities any of the permissions.
func permits(acl []tree.ACL, permissions tree.Permissions, identities []tree.Identity) bool {
	for _, identity := range identities {
		if identity.Scheme == "super" {
			return true
		}
	}
	for _, entry := range acl {
		if entry.Permissions&permissions != 0 && includes(entry.Identity, identities) {
			return true
		}
	}
	return false
}

// includes reports whether the identity in an ACL stands for any of a client's identities.
func includes(grantee tree.Identity, identities []tree.Identity) bool {
	if grantee.Scheme == "sasl" && slices.Contains(identities, tree.Identity{Scheme: "sasl", ID: "super"}) {
		return true
	}
	if grantee.Scheme != "ip" {
		return grantee == anyone || slices.Contains(identities, grantee)
	}
	network, bits, _ := parseIPv4(grantee.ID)
	return slices.ContainsFunc(identities, func(identity tree.Identity) bool {
		address, _, ok := parseIPv4(identity.ID)
		return ok && identity.Scheme == "ip" && (address^network)>>(32-bits) == 0
	})
}

// parseIPv4 parses an address such as 10.0.0.1 or 10.0.0.0/8. The model does not know IPv6.
func parseIPv4(text string) (address, bits uint64, ok bool) {
	host, length, hasLength := strings.Cut(text, "/")
	parts := strings.Split(host, ".")
	for _, part := range parts {
		octet, err := strconv.ParseUint(part, 10, 8)
		if err != nil {
			return 0, 0, false
		}
		address = address<<8 | octet
	}
	if !hasLength {
		length = "32"
	}
	bits, err := strconv.ParseUint(length, 10, 8)
	return address, bits, err == nil && bits <= 32 && len(parts) == 4
}

// resolveACL returns the ACL that a znode gets if a client with the given identities requests one.
// It returns nil if the request is invalid.
func resolveACL(requested []tree.ACL, identities []tree.Identity) (acl []tree.ACL) {
	for i, entry := range requested {
		if slices.Contains(requested[:i], entry) {
			continue
		}
		var grantees []tree.Identity
		if entry.Identity.Scheme == "auth" {
			grantees = slices.DeleteFunc(slices.Clone(identities), func(identity tree.Identity) bool {
				return identity.Scheme == "ip" || identity.Scheme == "super"
			})
		} else if isValidGrantee(entry.Identity) {
			grantees = []tree.Identity{entry.Identity}
		}
		if len(grantees) == 0 {
			return nil
		}
		for _, grantee := range grantees {
			acl = append(acl, tree.ACL{Permissions: entry.Permissions, Identity: grantee})
		}
	}
	return acl
}

// isValidGrantee reports whether an ACL may name an identity.
func isValidGrantee(identity tree.Identity) bool {
	switch id := identity.ID; identity.Scheme {
	case "world":
		return id == "anyone"
	case "digest":
		return strings.Count(strings.TrimRight(id, ":"), ":") == 1 // Java's String.split drops empty parts at the end.
	case "ip":
		_, _, ok := parseIPv4(id)
		return ok
	case "x509":
		return strings.Contains(id, "=")
	case "sasl":
		return id != ""
	}
	return false
}

// withoutHash returns an identity with the given text in place of the colon and the hash of a
// password. Only the scheme digest has those.
func withoutHash(identity tree.Identity, replacement string) tree.Identity {
	if identity.Scheme == "digest" {
		identity.ID = strings.Split(identity.ID, ":")[0] + replacement
	}
	return identity
}

// areTooLarge reports whether identities exceed the limit for one session.
func areTooLarge(identities []tree.Identity) bool {
	bytes := 0
	for _, identity := range identities {
		bytes += len(identity.ID)
	}
	return bytes > identityBytesMax
}

// logIn returns the identities of a client after a login that has verified the added ones. A login
// that has verified none fails.
func logIn(identities, added []tree.Identity) ([]tree.Identity, tree.Code) {
	all := slices.Clone(identities)
	for _, identity := range added {
		if !slices.Contains(all, identity) {
			all = append(all, identity)
		}
	}
	if len(added) == 0 || areTooLarge(all) {
		return identities, tree.AuthFailed
	}
	return all, tree.OK
}
