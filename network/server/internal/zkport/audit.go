package zkport

import (
	"bytes"
	"cmp"
	"fmt"
	"os/user"
	"slices"
	"strings"
	"time"
	"unicode"

	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/tree"
)

// The audit log has a line for each change that a client asked for, in ZooKeeper's format: the user,
// the operation, the znode and the result. It is written before the client is answered.
// If a client is gone before its answer comes, the result is "invoked".
// Unlike ZooKeeper's log, it does not record nodes that end with a session.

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

// auditField is one name=value pair in a line of the audit log.
type auditField struct{ name, value string }

// auditBuffer collects lines for the audit log, each of which begins with the same fields that
// identify the client.
type auditBuffer struct {
	bytes.Buffer
	who []auditField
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
			fmt.Fprintf(a, "%s=%s\t", f.name, strings.Map(printable, f.value))
		}
	}
	fmt.Fprintf(a, "result=%s\n", result)
}

// printable replaces a control character by '?', so that a client's text cannot forge a field or a
// line of the audit log.
func printable(c rune) rune {
	if unicode.IsControl(c) {
		return '?'
	}
	return c
}

// addOperation appends the audit lines for an operation with the result r. If r is nil, the outcome
// is unknown and is logged as "invoked". A successful multi gets one line for each of its
// operations.
func (a *auditBuffer) addOperation(o *tree.Operation, r *tree.Result) {
	result, path := "invoked", o.Path
	if r != nil {
		result, path = "success", cmp.Or(r.Path, path)
		if r.Failed() {
			result, path = "failure", o.Path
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
		detail = auditField{"acl", aclText(o.ACL)}
	}
	a.addLine(result, auditField{"operation", auditNames[o.Op]}, auditField{"znode", path}, detail)
}

// aclText returns an ACL as ZooKeeper's tools write it.
func aclText(entries []tree.ACL) string {
	texts := make([]string, len(entries))
	for i, acl := range entries {
		texts[i] = acl.Identity.Scheme + ":" + acl.Identity.ID + ":"
		for _, letter := range "cdrwa" {
			if acl.Permissions&(1<<strings.IndexRune("rwcda", letter)) != 0 { // This is the order of the permission bits.
				texts[i] += string(letter)
			}
		}
	}
	return strings.Join(texts, ",")
}

// writeAudit appends the lines in a buffer to the audit log.
func (p *Port) writeAudit(a *auditBuffer) {
	if a.Len() == 0 {
		return
	}
	if _, err := p.config.Audit.Write(a.Bytes()); err != nil {
		p.log.Error("the audit log cannot be written", "error", err)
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
	a := &auditBuffer{who: []auditField{{"user", name}}}
	a.addLine(result, auditField{"operation", operation})
	p.writeAudit(a)
}

// audit records a client's requests in the audit log. The first parameter holds responses; for
// each, the request that it answers is logged with the result. The second holds requests that have
// no response; each is logged as "invoked".
func (c *connection) audit(out []outgoingMessage, unanswered []pendingRequest) {
	if c.port.config.Audit == nil {
		return
	}
	c.mu.Lock()
	a := &auditBuffer{who: []auditField{{"session", zookeeper.SessionID(c.session).String()}, {"user", strings.Join(c.users, ",")}, {"ip", c.address}}}
	c.mu.Unlock()
	for _, r := range out {
		if answer, ok := r.message.(zookeeper.Response); ok && r.request.audited != nil {
			a.addOperation(r.request.audited, &answer.Result)
		}
	}
	for _, request := range unanswered {
		if request.audited != nil {
			a.addOperation(request.audited, nil)
		}
	}
	c.port.writeAudit(a)
}

// addAuditUsers adds the user name of each of identities to c.users, the names by which the audit
// log identifies the client. The caller holds c.mu.
func (c *connection) addAuditUsers(identities []tree.Identity) {
	for _, identity := range identities {
		if name := identity.User(); name != "" && !slices.Contains(c.users, name) {
			c.users = append(c.users, name)
		}
	}
}
