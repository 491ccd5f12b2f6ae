package tree

import (
	"encoding/binary"
	"iter"
	"math"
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

// PackedACL is an access control list in the form in which the tree stores it. It is decoded only as
// far as a check needs. The zero value lets everybody do everything.
type PackedACL struct {
	// Length is the number of entries.
	Length int
	// Entries holds the permissions, the scheme and the ID of each entry.
	Entries string
}

// packACL returns the stored form of an ACL.
func packACL(acl []ACL) PackedACL {
	var packed strings.Builder
	packed.Grow(aclSize(acl))
	entry := make([]byte, 0, 256) // This stays on the stack.
	for _, a := range acl {
		entry = binary.AppendVarint(entry[:0], int64(a.Permissions))
		entry = appendText(appendText(entry, a.Identity.Scheme), a.Identity.ID)
		packed.Write(entry)
	}
	return PackedACL{Length: len(acl), Entries: packed.String()}
}

// all returns an iterator over the entries.
func (p PackedACL) all() iter.Seq[ACL] {
	return func(yield func(ACL) bool) {
		for d := decoder(p.Entries); d != ""; {
			if !yield(ACL{Permissions: Permissions(d.signed()), Identity: Identity{Scheme: d.text(), ID: d.text()}}) {
				return
			}
		}
	}
}

// list returns the entries, or nil if everybody may do everything.
func (p PackedACL) list() []ACL { return slices.AppendSeq(slices.Grow([]ACL(nil), p.Length), p.all()) }

// Allows reports whether the ACL grants at least one of the wanted permissions to a client with the
// given identities. It also returns the work of finding that out.
func (p PackedACL) Allows(wanted Permissions, identities []Identity) (isAllowed bool, work Work) {
	return p.allowsWithin(math.MaxInt64, wanted, identities)
}

// allowsWithin is like Allows, but gives up and returns false once the work exceeds limit.
func (p PackedACL) allowsWithin(limit Work, wanted Permissions, identities []Identity) (isAllowed bool, work Work) {
	if p.Length == 0 {
		return true, 0
	}
	comparisons := Work(len(identities)) * comparisonWork
	if slices.ContainsFunc(identities, func(i Identity) bool { return i.Scheme == superScheme }) {
		return true, comparisons
	}
	for a := range p.all() {
		work += comparisons + entryWork + Work(len(a.Identity.ID))
		if a.Identity.Scheme == "ip" {
			work += addressWork
		}
		if work > limit {
			break
		}
		if a.Permissions&wanted != 0 && (a.Identity == anyone || slices.ContainsFunc(identities, a.Identity.matches)) {
			return true, work
		}
	}
	return false, work
}

// MayRead reports whether a client with the given identities may read the znode at path, which is true if there is none.
// It also returns the work of finding that out.
func (t *Tree) MayRead(path string, identities []Identity) (isAllowed bool, work Work) {
	n, _ := t.node(path)
	isAllowed, work = n.ACL.Allows(Read, identities)
	return isAllowed, work + Work(n.ACL.Length)*entryWork // The whole ACL has been passed to find its end.
}

// PublicFilter returns a function that reports whether everybody may read all znodes at and above a path. A path shows
// the names of its ancestors, which the ACLs of their parents protect. The tree must not change while the function is used.
func (t *Tree) PublicFilter() func(path string) bool {
	const maxShortWork = 1000
	longChecks := map[string]bool{}
	return func(path string) bool {
		for end := 1; end <= len(path); end++ {
			if end > 1 && end < len(path) && path[end] != '/' {
				continue
			}
			above := path[:end]
			if _, exists := t.metadata(above); !exists {
				break
			}
			isAllowed, isKnown := longChecks[above]
			if !isKnown {
				var work Work
				if isAllowed, work = t.MayRead(above, nil); work > maxShortWork {
					longChecks[above] = isAllowed
				}
			}
			if !isAllowed {
				return false
			}
		}
		return true
	}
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

func identitiesSize(identities []Identity) (bytes int) {
	for _, identity := range identities {
		bytes += identity.size()
	}
	return bytes
}

// aclSize returns the approximate memory that an ACL uses, in bytes.
func aclSize(acl []ACL) (bytes int) {
	for _, a := range acl {
		bytes += a.Identity.size()
	}
	return bytes
}

// expandACL returns a requested ACL in its stored form: without duplicates, and with the client's
// identities in place of the "auth" scheme. It returns false if the ACL is invalid or too large.
func (c *txn) expandACL(acl []ACL) (PackedACL, bool) {
	if len(acl) == 1 && acl[0] == (ACL{Permissions: All, Identity: anyone}) { // This is the common case.
		return PackedACL{}, true
	}
	if len(acl) > 0 && slices.Equal(acl, c.requestedACL) { // The parts of a Multi often have one ACL.
		return c.expandedACL, true
	}
	expanded := c.aclBuffer[:0]
	seen, bytes := map[ACL]bool{}, 0
	for _, a := range acl {
		c.work += requestedEntryWork
		if seen[a] {
			continue
		}
		seen[a] = true
		before := len(expanded)
		switch {
		case a.Identity.Scheme == "auth":
			for _, identity := range c.identities {
				if identity.isAuthenticated() {
					expanded = append(expanded, ACL{Permissions: a.Permissions, Identity: identity})
				}
			}
		case a.Identity == anyone || a.Identity.isWellFormed():
			expanded = append(expanded, a)
		}
		bytes += aclSize(expanded[before:])
		if len(expanded) == before || bytes > maxACLBytes {
			return PackedACL{}, false
		}
	}
	c.work += Work(bytes) * byteWork
	if len(expanded) == 0 || len(expanded) == 1 && expanded[0] == OpenACL()[0] {
		return PackedACL{}, len(expanded) > 0
	}
	c.aclBuffer = expanded
	c.requestedACL, c.expandedACL = acl, packACL(expanded)
	return c.expandedACL, true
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

// maskDigests removes the password hashes from an ACL, for clients that lack the Admin permission.
func maskDigests(acl []ACL) {
	for i, a := range acl {
		if user, _, ok := strings.Cut(a.Identity.ID, ":"); ok && a.Identity.Scheme == "digest" {
			acl[i].Identity.ID = user + ":x"
		}
	}
}

// User returns the identity's ID for display. In the digest scheme it leaves out the password hash.
func (i Identity) User() string {
	if user, _, _ := strings.Cut(i.ID, ":"); i.Scheme == "digest" {
		return user
	}
	return i.ID
}
