package tree

import (
	"net/netip"
	"slices"
	"strings"
)

// anyone is everybody, and superuser is the scheme that may do everything. A server adds it
// to the identities of a client that has proved to be its superuser. The tree does not know
// the superuser's digest: an operator may give it to just one server, for an hour, and that
// must not make the replicas differ.
var anyone = Identity{Scheme: "world", ID: "anyone"}

const superScheme = "super"

// OpenACL returns the ACL by which everybody may do everything. A node keeps it as nil.
func OpenACL() []ACL { return []ACL{{Permissions: All, Identity: anyone}} }

// isAllowed reports whether an ACL grants somebody one of the wanted permissions.
func isAllowed(acl []ACL, wanted Permissions, identities []Identity) bool {
	if len(acl) == 0 || slices.ContainsFunc(identities, func(i Identity) bool { return i.Scheme == superScheme }) {
		return true
	}
	return slices.ContainsFunc(acl, func(a ACL) bool {
		return a.Permissions&wanted != 0 && (a.Identity == anyone || slices.ContainsFunc(identities, a.Identity.matches))
	})
}

// matches reports whether an identity in an ACL includes who.
func (i Identity) matches(identities Identity) bool {
	if i.Scheme != "ip" || identities.Scheme != "ip" {
		return i == identities
	}
	network, ok := parseNetwork(i.ID)
	address, err := netip.ParseAddr(identities.ID)
	return ok && err == nil && network.Contains(address.WithZone(""))
}

// parseNetwork reads an address, optionally followed by a slash and a prefix length.
func parseNetwork(text string) (netip.Prefix, bool) {
	if !strings.Contains(text, "/") {
		address, err := netip.ParseAddr(text)
		return netip.PrefixFrom(address, address.BitLen()), err == nil && address.Zone() == ""
	}
	network, err := netip.ParsePrefix(text)
	return network, err == nil
}

// isAuthenticated reports whether a client had to prove an identity; auth stands for such
// identities. An address is not one.
func (i Identity) isAuthenticated() bool {
	return i.Scheme == "digest" || i.Scheme == "x509" || i.Scheme == "sasl"
}

// maxACLBytes bounds an ACL to about a thousand users. Every operation on a node reads its ACL, and
// auth turns a few bytes of a request into kilobytes.
const maxACLBytes = 64 << 10

// size returns about how many bytes an identity takes.
func (i Identity) size() int { return 32 + len(i.Scheme) + len(i.ID) }

// aclSize returns about how many bytes an ACL takes.
func aclSize(acl []ACL) (bytes int) {
	for _, a := range acl {
		bytes += a.Identity.size()
	}
	return bytes
}

// expandACL returns an ACL as a node stores it: without duplicates, and with the caller's
// identities in place of auth. It reports false if the ACL is invalid.
func expandACL(acl []ACL, identities []Identity) ([]ACL, bool) {
	if len(acl) == 1 && acl[0] == (ACL{Permissions: All, Identity: anyone}) { // the usual one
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

// isWellFormed reports whether an ACL may name an identity.
func (i Identity) isWellFormed() bool {
	switch i.Scheme {
	case "digest":
		_, hash, _ := strings.Cut(i.ID, ":")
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

// maskDigests returns an ACL for those who may read it and not change it: without the hashes of
// passwords.
func maskDigests(acl []ACL) []ACL {
	acl = slices.Clone(acl)
	for i, a := range acl {
		if user, _, ok := strings.Cut(a.Identity.ID, ":"); ok && a.Identity.Scheme == "digest" {
			acl[i].Identity.ID = user + ":x"
		}
	}
	return acl
}

// User returns the name by which an identity is reported: no digest of a password is part of it.
func (i Identity) User() string {
	if user, _, _ := strings.Cut(i.ID, ":"); i.Scheme == "digest" {
		return user
	}
	return i.ID
}

// MaySee reports whether a watching session may be notified of a change: it must be allowed
// to read the node, or have been allowed before the node was deleted.
func (t *Tree) MaySee(session int64, change Change) bool {
	return isAllowed(change.ACL, Read, t.Sessions[session].Identities)
}
