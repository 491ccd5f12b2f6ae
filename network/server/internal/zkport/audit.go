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

// The audit log has a line for each change that a client asked for, in ZooKeeper's format: who it
// was, what, on which node, and whether it was done. It is written before the client is answered.
// If a client is gone before its answer comes, the result is "invoked": nobody waited to see it.
// Unlike ZooKeeper's log, it does not record nodes that end with a session.

// kindNames names the kinds of node, by the flags they are created with.
var kindNames = map[tree.Flags]string{
	tree.Persistent: "persistent", tree.Ephemeral: "ephemeral", tree.PersistentSequential: "persistent_sequential",
	tree.EphemeralSequential: "ephemeral_sequential", tree.Container: "container", tree.WithTTL: "persistent_with_ttl",
	tree.SequentialWithTTL: "persistent_sequential_with_ttl",
}

// auditedAs names the operations that are logged.
var auditedAs = map[tree.Op]string{
	tree.Create: "create", tree.CreateStat: "create", tree.CreateContainer: "create", tree.CreateTTL: "create", tree.Delete: "delete",
	tree.SetData: "setData", tree.SetACL: "setAcl", tree.Multi: "multiOperation", tree.Reconfigure: "reconfig",
}

// audited returns what the audit log needs of a call, nil if the call is not logged.
func (p *Port) audited(o *tree.Operation) *tree.Operation {
	if p.config.Audit == nil || auditedAs[o.Op] == "" {
		return nil
	}
	return new(*o)
}

// field is a name and a value.
type field struct{ name, value string }

// auditor collects the lines of one client, each beginning with the client's identity.
type auditor struct {
	bytes.Buffer
	who []field
}

// line appends a line; fields without a value are left out.
func (a *auditor) line(result string, fields ...field) {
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

// printable keeps what a client says from looking like another field or line.
func printable(c rune) rune {
	if unicode.IsControl(c) {
		return '?'
	}
	return c
}

// operation appends the outcome of an operation. No result means nobody saw it.
func (a *auditor) operation(o *tree.Operation, r *tree.Result) {
	result, path := "invoked", o.Path
	if r != nil {
		result, path = "success", cmp.Or(r.Path, path)
		if r.Failed() {
			result, path = "failure", o.Path
		}
	}
	var detail field
	switch name := auditedAs[o.Op]; {
	case name == "": // a Check
		return
	case o.Op == tree.Multi && result == "success":
		for i := range o.Parts {
			a.operation(&o.Parts[i], &r.Parts[i])
		}
		return
	case name == "create":
		detail = field{"znode_type", kindNames[o.Flags]}
	case o.Op == tree.SetACL:
		detail = field{"acl", aclText(o.ACL)}
	}
	a.line(result, field{"operation", auditedAs[o.Op]}, field{"znode", path}, detail)
}

// aclText returns an ACL as ZooKeeper's tools write it.
func aclText(all []tree.ACL) string {
	texts := make([]string, len(all))
	for i, acl := range all {
		texts[i] = acl.Identity.Scheme + ":" + acl.Identity.ID + ":"
		for _, letter := range "cdrwa" {
			if acl.Permissions&(1<<strings.IndexRune("rwcda", letter)) != 0 { // the order of the bits
				texts[i] += string(letter)
			}
		}
	}
	return strings.Join(texts, ",")
}

// record writes what an auditor has.
func (p *Port) record(a *auditor) {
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
	a := &auditor{who: []field{{"user", name}}}
	a.line(result, field{"operation", operation})
	p.record(a)
}

// audit records what became of requests: of those that are answered, and of those that never will be.
func (c *connection) audit(out []reply, unanswered []asked) {
	if c.port.config.Audit == nil {
		return
	}
	c.mu.Lock()
	a := &auditor{who: []field{{"session", zookeeper.SessionID(c.session).String()}, {"user", strings.Join(c.users, ",")}, {"ip", c.address}}}
	c.mu.Unlock()
	for _, r := range out {
		if answer, ok := r.message.(zookeeper.Response); ok && r.asked.audited != nil {
			a.operation(r.asked.audited, &answer.Result)
		}
	}
	for _, request := range unanswered {
		if request.audited != nil {
			a.operation(request.audited, nil)
		}
	}
	c.port.record(a)
}

// named adds identities to those by which the audit log names the client; mu is held.
func (c *connection) named(who []tree.Identity) {
	for _, identity := range who {
		if name := identity.User(); name != "" && !slices.Contains(c.users, name) {
			c.users = append(c.users, name)
		}
	}
}
