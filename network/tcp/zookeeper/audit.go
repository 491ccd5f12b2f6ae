package zookeeper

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

// audited returns what the audit log needs of a call, nil if the call is not logged.
func (p *Port) audited(o *tree.Operation) *tree.Operation {
	if p.config.Audit == nil {
		return nil
	}
	switch o.Op {
	case tree.Create, tree.CreateStat, tree.CreateContainer, tree.CreateTTL, tree.Delete, tree.SetData, tree.SetACL, tree.Multi,
		tree.Reconfigure:
		kept := *o
		return &kept
	}
	return nil
}

// field is a name and a value.
type field struct{ name, value string }

// auditor writes the lines of one client, each beginning with the client's identity.
type auditor struct {
	bytes.Buffer
	now time.Time
	who []field
}

// newAuditor returns an auditor for a client whose mu is held.
func (c *connection) newAuditor(now time.Time) *auditor {
	return &auditor{now: now, who: []field{{"session", sessionName(c.session)}, {"user", strings.Join(c.users, ",")}, {"ip", c.address}}}
}

// line appends a line; fields without a value are left out.
func (a *auditor) line(result string, fields ...field) {
	level := "INFO"
	if result == "failure" {
		level = "ERROR"
	}
	fmt.Fprintf(a, "%s %s audit: ", a.now.Format("2006-01-02 15:04:05,000"), level)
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
	name := ""
	switch o.Op {
	case tree.Multi:
		if result != "success" {
			name = "multiOperation"
			break
		}
		for i := range o.Parts {
			a.operation(&o.Parts[i], &r.Parts[i])
		}
		return
	case tree.Create, tree.CreateStat, tree.CreateContainer, tree.CreateTTL:
		a.line(result, field{"operation", "create"}, field{"znode", path}, field{"znode_type", kindNames[o.Flags]})
		return
	case tree.SetACL:
		a.line(result, field{"operation", "setAcl"}, field{"znode", path}, field{"acl", aclText(o.ACL)})
		return
	case tree.Delete:
		name = "delete"
	case tree.SetData:
		name = "setData"
	case tree.Reconfigure:
		name = "reconfig"
	default: // a Check
		return
	}
	a.line(result, field{"operation", name}, field{"znode", path})
}

// aclText returns an ACL as ZooKeeper's tools write it.
func aclText(all []tree.ACL) string {
	texts := make([]string, len(all))
	for i, acl := range all {
		texts[i] = acl.Identity.Scheme + ":" + acl.Identity.ID + ":"
		for _, p := range []struct {
			letter string
			is     tree.Permissions
		}{{"c", tree.CreateChildren}, {"d", tree.DeleteChildren}, {"r", tree.Read}, {"w", tree.Write}, {"a", tree.Admin}} {
			if acl.Permissions&p.is != 0 {
				texts[i] += p.letter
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
	a := &auditor{now: time.Now(), who: []field{{"user", name}}}
	a.line(result, field{"operation", operation})
	p.record(a)
}

// auditReplies records what became of requests that are answered.
func (c *connection) auditReplies(now time.Time, out []reply) {
	if c.port.config.Audit == nil {
		return
	}
	c.mu.Lock()
	a := c.newAuditor(now)
	c.mu.Unlock()
	for i := range out {
		answer, ok := out[i].message.(zookeeper.Answer)
		asked := &out[i].asked
		if asked.code != tree.OK {
			answer.Result = tree.Result{Code: asked.code}
		}
		if ok && asked.audited != nil {
			a.operation(asked.audited, &answer.Result)
		}
	}
	c.port.record(a)
}

// auditRest records, at the end of a connection, the outcomes its client is never told.
func (c *connection) auditRest() {
	if c.port.config.Audit == nil {
		return
	}
	c.mu.Lock()
	now, out, under := time.Now(), c.out, c.under
	a := c.newAuditor(now)
	c.mu.Unlock()
	c.auditReplies(now, out)
	for i := range under {
		if under[i].audited != nil {
			a.operation(under[i].audited, nil)
		}
	}
	c.port.record(a)
}

// named adds identities to those by which the audit log names the client; mu is held.
func (c *connection) named(who []tree.Identity) {
	for _, identity := range who {
		name := identity.ID
		if identity.Scheme == "digest" {
			name, _, _ = strings.Cut(name, ":")
		}
		if name != "" && !slices.Contains(c.users, name) {
			c.users = append(c.users, name)
		}
	}
}
