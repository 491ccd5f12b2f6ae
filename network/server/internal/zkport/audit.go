package zkport

import (
	"bytes"
	"cmp"
	"fmt"
	"net/netip"
	"os/user"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/tree"
)

// The audit log has a line for each change that a client asked for, in ZooKeeper's format: the user,
// the operation, the znode and the result. It is written before the client is answered.
// If a client is gone before its answer comes, the result is "invoked".
// Unlike ZooKeeper's log, it does not record nodes that end with a session, and it escapes what a
// client has chosen (auditText).

// znodeTypeNames maps the flags with which a znode is created to ZooKeeper's name for that type in
// the audit log.
var znodeTypeNames = map[tree.Flags]string{
	tree.Persistent: "persistent", tree.Ephemeral: "ephemeral", tree.PersistentSequential: "persistent_sequential",
	tree.EphemeralSequential: "ephemeral_sequential", tree.Container: "container", tree.WithTTL: "persistent_with_ttl",
	tree.SequentialWithTTL: "persistent_sequential_with_ttl",
}

// auditNames maps each operation that is audited to its name in the audit log.
var auditNames = map[tree.Op]string{
	tree.Create: "create", tree.CreateStat: "create", tree.CreateContainer: "create", tree.CreateTTL: "create", tree.Delete: "delete",
	tree.SetData: "setData", tree.SetACL: "setAcl", tree.Multi: "multiOperation", tree.Reconfigure: "reconfig",
}

// copyForAudit returns a copy of an operation for the audit log, or nil if there is no audit log or
// the operation is not audited.
func (p *Port) copyForAudit(o *tree.Operation) *tree.Operation {
	if p.config.Audit == nil || auditNames[o.Op] == "" {
		return nil
	}
	return new(*o)
}

// auditField is one name=value pair in a line of the audit log. The value is already escaped.
type auditField struct{ name, value string }

// The lengths at which texts are cut in the audit log.
const (
	// maxAuditBytes applies to the path and the ACL of a change that may have taken effect.
	maxAuditBytes = 4096
	// maxRefusedBytes applies to those of a request that has failed.
	maxRefusedBytes = 256
	// maxClaimedNameBytes applies to a user's name that nobody has verified.
	maxClaimedNameBytes = 64
)

// escape returns text with %XX in the place of each byte of an unprintable character, of invalid UTF-8, and
// of one of the given separators.
func escape(text, separators string) string {
	needsEscape := func(c rune) bool {
		return !unicode.IsPrint(c) || c == utf8.RuneError || strings.ContainsRune(separators, c)
	}
	if !strings.ContainsFunc(text, needsEscape) {
		return text
	}
	var to strings.Builder
	for len(text) > 0 {
		c, size := utf8.DecodeRuneInString(text)
		if !needsEscape(c) {
			to.WriteString(text[:size])
		} else {
			for _, b := range []byte(text[:size]) {
				fmt.Fprintf(&to, "%%%02X", b)
			}
		}
		text = text[size:]
	}
	return to.String()
}

// auditText returns a client's text in a form that cannot pass for a line, a field or an item of a list. A
// text of more than maxBytes is cut, and ends in "%...".
func auditText(text string, maxBytes int) string {
	if len(text) > maxBytes {
		return auditText(text[:maxBytes], maxBytes) + "%..."
	}
	return escape(text, "%=,")
}

// auditBuffer collects lines for the audit log, each of which begins with the same fields that
// identify the client.
type auditBuffer struct {
	bytes.Buffer
	port *Port
	who  []auditField
}

// addLine appends one line of the ZooKeeper audit log to the buffer. The line has the operation's
// result, such as "failure", and the given fields, except those without a value.
func (a *auditBuffer) addLine(result string, fields ...auditField) {
	level := "INFO"
	if result == "failure" {
		level = "ERROR"
	}
	fmt.Fprintf(a, "%s %s audit: ", time.Now().Format("2006-01-02 15:04:05,000"), level)
	for _, f := range slices.Concat(a.who, fields) {
		if f.value != "" {
			fmt.Fprintf(a, "%s=%s\t", f.name, f.value)
		}
	}
	fmt.Fprintf(a, "result=%s\n", result)
	if a.Len() >= flushBytes { // One multi may have thousands of lines.
		a.flush()
	}
}

// flush appends the buffered lines to the audit log.
func (a *auditBuffer) flush() {
	if a.Len() == 0 {
		return
	}
	if _, err := a.port.config.Audit.Write(a.Bytes()); err != nil {
		a.port.auditErrors.Log("error", err)
	}
	a.Reset()
}

// addOperation appends the audit lines for an operation with the result r. If r is nil, the outcome
// is unknown and is logged as "invoked". A successful multi gets one line for each of its
// operations.
func (a *auditBuffer) addOperation(o *tree.Operation, r *tree.Result) {
	result, path, maxBytes := "invoked", o.Path, maxAuditBytes
	if r != nil {
		result, path = "success", cmp.Or(r.Path, path)
		if r.Failed() {
			result, path, maxBytes = "failure", o.Path, maxRefusedBytes
		}
	}
	var detail auditField
	switch name := auditNames[o.Op]; {
	case name == "": // The operation is a Check.
		return
	case o.Op == tree.Multi && result == "success":
		for i := range o.Parts {
			a.addOperation(&o.Parts[i], &r.Parts[i])
		}
		return
	case name == "create":
		detail = auditField{"znode_type", znodeTypeNames[o.Flags]}
	case o.Op == tree.SetACL:
		detail = auditField{"acl", aclText(o.ACL, maxBytes)}
	}
	a.addLine(result, auditField{"operation", auditNames[o.Op]}, auditField{"znode", auditText(path, maxBytes)}, detail)
}

// aclText returns an ACL as ZooKeeper's tools write it. It leaves out the entries beyond maxBytes.
func aclText(entries []tree.ACL, maxBytes int) string {
	var texts []string
	for _, acl := range entries {
		if maxBytes <= 0 {
			texts = append(texts, "%...")
			break
		}
		text := auditText(acl.Identity.Scheme+":"+acl.Identity.ID, maxBytes) + ":"
		for _, letter := range "cdrwa" {
			if acl.Permissions&(1<<strings.IndexRune("rwcda", letter)) != 0 { // This is the order of the permission bits.
				text += string(letter)
			}
		}
		texts = append(texts, text)
		maxBytes -= len(text)
	}
	return strings.Join(texts, ",")
}

// auditLine writes one line that does not concern a session, if there is an audit log.
func (p *Port) auditLine(result string, fields ...auditField) {
	if p.config.Audit != nil {
		a := &auditBuffer{port: p}
		a.addLine(result, fields...)
		a.flush()
	}
}

// auditServer records in the audit log that the server starts or stops.
func (p *Port) auditServer(operation, result string) {
	if p.config.Audit == nil {
		return
	}
	name := "?"
	if who, err := user.Current(); err == nil {
		name = who.Username
	}
	p.auditLine(result, auditField{"user", escapeLine(name)}, auditField{"operation", operation})
}

// AuditAdmin records a request at the admin address in the audit log, if there is one. The result
// "refused" says that the caller had no access. It is written as a failure, at a limited rate.
func (p *Port) AuditAdmin(user, address, operation, result string) {
	if result == "refused" {
		if !p.unauthenticatedLines.allow() {
			return
		}
		result = "failure"
	}
	p.auditLine(result, auditField{"user", auditText(user, maxRefusedBytes)}, auditField{"ip", address}, auditField{"operation", auditText(operation, maxRefusedBytes)})
}

// audit records a client's requests in the audit log. The first parameter holds responses; for
// each, the request that it answers is logged with the result. The second holds requests that have
// no response; each is logged as "invoked", unless the port has refused it.
func (c *connection) audit(out []outgoingMessage, unanswered []pendingRequest) {
	p := c.port
	if p.config.Audit == nil {
		return
	}
	c.mu.Lock()
	a := &auditBuffer{port: p, who: []auditField{{"session", zookeeper.SessionID(c.session).String()}, {"user", strings.Join(c.users.names, ",")}, {"ip", c.address}}}
	isAnonymous := !c.users.hasLogin
	c.mu.Unlock()
	add := func(request *pendingRequest, r *tree.Result) {
		switch {
		case request.audited == nil:
		case request.code == tree.AuthRequired && !p.unauthenticatedLines.allow():
		case request.code != tree.AuthRequired && isAnonymous && r != nil && r.Failed() && !p.anonymousLines.allow():
		default:
			a.addOperation(request.audited, r)
		}
	}
	for _, r := range out {
		if answer, ok := r.message.(zookeeper.Response); ok {
			add(r.request, &answer.Result)
			r.request.audited = nil // The array of c.pending would keep it in memory, where no limit counts it.
		}
	}
	for i := range unanswered {
		if request := &unanswered[i]; request.code != tree.OK {
			add(request, &tree.Result{Code: request.code})
		} else {
			add(request, nil)
		}
	}
	a.flush()
}

// maxClaimedNames limits the unverified names of one client in the audit log, since each line repeats them.
const maxClaimedNames = 4

// auditUsers holds the names by which the audit log identifies a client.
type auditUsers struct {
	// names are escaped.
	names []string
	// claimed counts the names that nobody has verified.
	claimed int
	// hasLogin is true if the client has shown more than its address.
	hasLogin bool
}

// addAuditUsers adds the names of identities that the client has just proved to c.users.
func (c *connection) addAuditUsers(identities []tree.Identity) {
	c.mu.Lock()
	defer c.mu.Unlock()
	u := &c.users
	for _, who := range identities {
		u.hasLogin = u.hasLogin || who.Scheme != "ip"
		name := escapeLine(who.User())
		isClaimed := who.Scheme == "digest" && !isSameDigest(who.ID, c.port.config.SuperDigest)
		if isClaimed {
			name = c.port.claimedName(who.User())
		}
		if isClaimed && u.claimed >= maxClaimedNames {
			name = "%..."
		}
		if name == "" || slices.Contains(u.names, name) {
			continue
		}
		u.names = append(u.names, name)
		if isClaimed {
			u.claimed++
		}
	}
}

// claimedName returns how the audit log shows a user of the scheme digest, whose name anybody can choose.
// If it could pass for an address or a verified user, it is preceded by the scheme.
func (p *Port) claimedName(name string) string {
	_, isSASLUser := p.config.SASL.Passwords[name]
	_, err := netip.ParseAddr(name)
	if isSASLUser || p.config.SASL.Service != nil || err == nil || strings.HasPrefix(p.config.SuperDigest, name+":") {
		name = "digest:" + name
	}
	return auditText(name, maxClaimedNameBytes)
}
