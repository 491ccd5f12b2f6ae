package tree

import (
	"net/netip"
	"slices"
	"strings"
)

// anyone is the identity world:anyone, which matches every client.
var anyone = Identity{Scheme: "world", ID: "anyone"}

// superScheme is the authentication scheme of the superuser, who passes every ACL check. A server
// gives a client an identity with this scheme once it has verified the superuser's password. The
// replicated tree cannot verify that password itself, because each server may be configured with a
// different one.
const superScheme = "super"

// OpenACL returns the ACL that gives everybody all permissions, ZooKeeper's OPEN_ACL_UNSAFE. The
// tree stores it as nil.
func OpenACL() []ACL { return []ACL{{Permissions: All, Identity: anyone}} }

// isAllowed reports whether an ACL grants at least one of the wanted permissions to a client with
// the given identities.
func isAllowed(acl []ACL, wanted Permissions, identities []Identity) bool {
	if len(acl) == 0 || slices.ContainsFunc(identities, func(i Identity) bool { return i.Scheme == superScheme }) {
		return true
	}
	return slices.ContainsFunc(acl, func(a ACL) bool {
		return a.Permissions&wanted != 0 && (a.Identity == anyone || slices.ContainsFunc(identities, a.Identity.matches))
	})
}

// saslSuper is the SASL user whom ZooKeeper lets match every identity of the scheme sasl. Unlike the
// superuser, this user gains nothing in other schemes.
var saslSuper = Identity{Scheme: "sasl", ID: "super"}

// matches reports whether i, an identity in an ACL, matches client, one of a client's identities.
// In the "ip" scheme, i may be a whole network.
func (i Identity) matches(client Identity) bool {
	if i.Scheme != "ip" || client.Scheme != "ip" {
		return i == client || i.Scheme == "sasl" && client == saslSuper
	}
	network, ok := parseNetwork(i.ID)
	address, err := netip.ParseAddr(client.ID)
	return ok && err == nil && network.Contains(address.WithZone(""))
}

// parseNetwork parses an IP address with an optional slash and prefix length, and reports whether
// the text is valid.
func parseNetwork(text string) (netip.Prefix, bool) {
	if !strings.Contains(text, "/") {
		address, err := netip.ParseAddr(text)
		return netip.PrefixFrom(address, address.BitLen()), err == nil && address.Zone() == ""
	}
	network, err := netip.ParsePrefix(text)
	return network, err == nil
}

// isAuthenticated reports whether a client must present credentials to get this identity. That is
// true of a user name, but not of an IP address. In an ACL that a client sets, the scheme "auth"
// stands for all such identities of that client.
func (i Identity) isAuthenticated() bool {
	return i.Scheme == "digest" || i.Scheme == "x509" || i.Scheme == "sasl"
}

// maxACLBytes limits the size of a znode's ACL, and suffices for about a thousand users. Without a
// limit, a client could slow the server down cheaply: every operation on a znode reads its ACL, and
// a short entry with the scheme "auth" expands to all the client's identities.
const maxACLBytes = 64 << 10

// size returns the approximate memory that the identity uses, in bytes.
func (i Identity) size() int { return 32 + len(i.Scheme) + len(i.ID) }

// aclSize returns the approximate memory that an ACL uses, in bytes.
func aclSize(acl []ACL) (bytes int) {
	for _, a := range acl {
		bytes += a.Identity.size()
	}
	return bytes
}

// expandACL returns a requested ACL in its stored form: without duplicates, with the client's
// identities in place of the "auth" scheme, and nil if it allows everybody everything. It returns
// false if the ACL is invalid or too large.
func expandACL(acl []ACL, identities []Identity) ([]ACL, bool) {
	if len(acl) == 1 && acl[0] == (ACL{Permissions: All, Identity: anyone}) { // This is the common case.
		return nil, true
	}
	var expanded []ACL
	seen, bytes := map[ACL]bool{}, 0
	for _, a := range acl {
		if seen[a] {
			continue
		}
		seen[a] = true
		before := len(expanded)
		switch {
		case a.Identity.Scheme == "auth":
			for _, identity := range identities {
				if identity.isAuthenticated() {
					expanded = append(expanded, ACL{Permissions: a.Permissions, Identity: identity})
				}
			}
		case a.Identity == anyone || a.Identity.isWellFormed():
			expanded = append(expanded, a)
		}
		if bytes += aclSize(expanded[before:]); len(expanded) == before || bytes > maxACLBytes {
			return nil, false
		}
	}
	if len(expanded) == 1 && expanded[0] == OpenACL()[0] {
		return nil, true
	}
	return expanded, len(expanded) > 0
}

// isWellFormed reports whether the identity has a scheme that ACLs may use, and an ID that is valid
// for that scheme.
func (i Identity) isWellFormed() bool {
	switch i.Scheme {
	case "digest":
		_, hash, _ := strings.Cut(strings.TrimRight(i.ID, ":"), ":") // ZooKeeper ignores colons at the end.
		return hash != "" && !strings.Contains(hash, ":")
	case "ip":
		_, ok := parseNetwork(i.ID)
		return ok
	case "x509":
		return strings.Contains(i.ID, "=")
	case "sasl":
		return i.ID != ""
	}
	return false
}

// maskDigests returns a copy of an ACL without password hashes, for clients that lack the Admin
// permission.
func maskDigests(acl []ACL) []ACL {
	acl = slices.Clone(acl)
	for i, a := range acl {
		if user, _, ok := strings.Cut(a.Identity.ID, ":"); ok && a.Identity.Scheme == "digest" {
			acl[i].Identity.ID = user + ":x"
		}
	}
	return acl
}

// User returns the identity's ID for display. In the digest scheme it leaves out the password hash.
func (i Identity) User() string {
	if user, _, _ := strings.Cut(i.ID, ":"); i.Scheme == "digest" {
		return user
	}
	return i.ID
}

// IsVisibleTo reports whether a watching client may be notified of the change, given the identities
// that it had when the change was made. The client must have been allowed to read the znode then.
func (c Change) IsVisibleTo(identities []Identity) bool { return isAllowed(c.ACL, Read, identities) }
