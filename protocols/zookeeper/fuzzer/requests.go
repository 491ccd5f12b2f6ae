package fuzzer

import (
	"fmt"
	"strings"

	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/tree"
)

// These are the built-in znodes for the configuration and for quotas.
const (
	configPath = "/zookeeper/config"
	quotaRoot  = "/zookeeper/quota"
)

var (
	// usualPaths are the paths that most requests name. /ab begins like /a without being below it.
	usualPaths = []string{"/a", "/a/a", "/b", "/a/b", "/ab", "/a/a/a", "/b/é"}
	// oddPaths are invalid paths, and those of built-in znodes.
	oddPaths = []string{
		"", "/", "a", "/a/", "//", "//a", "/a//a", "/a/.", "/a/..", "/.", "/...", "/a\x00", "/a/\x1f", "/\x7f", "/\u009f", "/\uf8ff", "/\ufff0",
		"/zookeeper", quotaRoot,
	}
	// users are the identities that a client may log in with.
	users = []tree.Identity{{Scheme: "digest", ID: "ann:hash1"}, {Scheme: "digest", ID: "ann:hash2"}, {Scheme: "digest", ID: "bob:hash1"}, {Scheme: "sasl", ID: "kim"}}
	// superuser is the identity that passes every check of an ACL.
	superuser = tree.Identity{Scheme: "super"}
	// certificate is an identity that a connection may have from its start.
	certificate = tree.Identity{Scheme: "x509", ID: "CN=lee"}
	// hugeIdentity is larger than all identities of a session may be.
	hugeIdentity = tree.Identity{Scheme: "digest", ID: strings.Repeat("x", 5000) + ":hash"}
	// grantees are the identities, besides users, that a valid ACL may name.
	grantees = []tree.Identity{
		{Scheme: "world", ID: "anyone"},
		{Scheme: "world", ID: "anyone"},
		{Scheme: "auth"},
		certificate,
		{Scheme: "ip", ID: "10.0.1.1"},
		{Scheme: "ip", ID: "10.0.0.0/24"},
		{Scheme: "ip", ID: "10.0.0.0/16"},
	}
	// invalidGrantees are identities that make an ACL invalid.
	invalidGrantees = []tree.Identity{
		{Scheme: "world", ID: "ann"},
		{Scheme: "digest", ID: "ann"},
		{Scheme: "digest", ID: "a:b:c"},
		{Scheme: "ip", ID: "10.0.0"},
		{Scheme: "ip", ID: "10.0.0.0/33"},
		{Scheme: "x509", ID: "lee"},
		{Scheme: "sasl"},
		{Scheme: "other", ID: "ann"},
		superuser,
	}
)

// ping returns a heartbeat.
func ping() zookeeper.Request {
	return zookeeper.Request{Xid: zookeeper.HeartbeatXid, Operation: tree.Operation{Op: zookeeper.Ping}}
}

// login returns the request that adds verified identities to the connection.
func login(identities ...tree.Identity) zookeeper.Request {
	return zookeeper.Request{Operation: tree.Operation{Op: tree.Authenticate, Identities: identities}}
}

// childPath returns the path of the child with the given name.
func childPath(parent, name string) string { return strings.TrimSuffix(parent, "/") + "/" + name }

// isSequential reports whether a path ends like that of a sequential znode.
func isSequential(path string) bool {
	return len(path)-len(strings.TrimRight(path, "0123456789")) >= 10
}

// drawRequests returns a random request, or a few that belong together.
func (c *Client) drawRequests() []zookeeper.Request {
	var request zookeeper.Request
	switch {
	case c.uses(quotas, 12):
		return c.drawQuotaRequests()
	case c.uses(reconfiguration, 1+3*len(c.Features)):
		return c.drawReconfigRequests()
	case c.uses(syncs, 12):
		return []zookeeper.Request{{Operation: tree.Operation{Op: tree.Sync, Path: c.drawPath()}}, c.drawRead()}
	case c.uses(accessControl, 5):
		request = c.drawAccessRequest()
	case c.uses(multis, 5):
		request.Operation = c.drawMulti()
	case c.uses(persistentWatches, 10):
		request = c.drawWatchRequest(zookeeper.AddWatch, int32(c.below(2)))
	case c.uses(persistentWatches, 10), c.uses(oneTimeWatches, 16):
		request = c.drawWatchRequest(pick(c, zookeeper.RemoveWatches, zookeeper.CheckWatches), int32(1+c.below(5)))
	case c.uses(oneTimeWatches, 30):
		request = c.drawSetWatches()
	case c.oneIn(24):
		request = ping()
	case c.below(5) < 2:
		request = c.drawRead()
	default:
		request.Operation = c.drawWrite()
	}
	return []zookeeper.Request{request}
}

// drawAttack returns the requests of an attack that is small enough for a simulation.
func (c *Client) drawAttack() []zookeeper.Request {
	attack := pick(c, Attacks(600)...)
	attack.Root = pick(c, "/x", "/y")
	attack.Targets = min(attack.Targets, 3)
	attack.Ephemerals = min(attack.Ephemerals, 6)
	attack.Logins = min(attack.Logins, 2)
	attack.Depth = min(attack.Depth, 2)
	return append(attack.Prepare(), attack.Request())
}

// drawPath returns the path for a request.
func (c *Client) drawPath() string {
	switch {
	case c.uses(invalidRequests, 10):
		return pick(c, oddPaths...)
	case c.oneIn(4) && len(c.Discovered) > 0:
		return pick(c, c.Discovered...)
	}
	return usualPaths[c.below(c.PathCount)]
}

// drawReadPath returns the path for a read or a watch, which may also be a built-in znode.
func (c *Client) drawReadPath() string {
	if c.oneIn(8) {
		return pick(c, "/", "/", "/", "/zookeeper", configPath)
	}
	return c.drawPath()
}

// drawVersion returns an expected version: any, the known one, or one next to that.
func (c *Client) drawVersion(known int32) int32 {
	return pick(c, -1, -1, -1, known, known, known, known+1, 0, known-2)
}

// drawRead returns a read, which may set a watch.
func (c *Client) drawRead() zookeeper.Request {
	o := tree.Operation{Op: pick(c, tree.GetData, tree.Exists), Path: c.drawReadPath()}
	switch {
	case c.uses(listings, 3), c.uses(sequentialNodes, 4), c.uses(oneTimeWatches, 4):
		o.Op = pick(c, tree.GetChildren, tree.GetChildrenStat)
	case c.uses(listings, 4):
		o.Op = tree.CountChildren
	case c.uses(ephemeralNodes, 6):
		o.Op = tree.GetEphemerals
	}
	return zookeeper.Request{Operation: o, Watch: o.Op < tree.Authenticate && c.uses(oneTimeWatches, 2)}
}

// drawWrite returns an operation that creates, writes or deletes a znode.
func (c *Client) drawWrite() tree.Operation {
	o := tree.Operation{Op: pick(c, tree.Create, tree.Create, tree.SetData, tree.Delete, tree.Delete), Path: c.drawPath()}
	if o.Op != tree.Delete {
		o.Data = pick(c, "", "x", fmt.Sprint(c.Self, "-", c.Actions))
		if c.uses(largeData, 4) {
			o.Data += strings.Repeat(".", 600)
		}
		o.NoData = o.Data == "" && c.oneIn(2)
	}
	if o.Op == tree.Create {
		c.drawCreateMode(&o)
	} else {
		o.Version = c.drawVersion(c.Stats[o.Path].Version)
	}
	return o
}

// drawCreateMode chooses the opcode, the mode and the ACL of an operation that creates a znode.
func (c *Client) drawCreateMode(o *tree.Operation) {
	o.Op, o.ACL = pick(c, tree.Create, tree.CreateStat), tree.OpenACL()
	if c.uses(accessControl, 3) {
		o.ACL = c.drawACL()
	}
	sequential := c.uses(sequentialNodes, 6)
	switch {
	case c.uses(invalidRequests, 10):
		o.Op = pick(c, tree.Create, tree.CreateStat, tree.CreateContainer, tree.CreateTTL)
		o.Flags, o.TTL = tree.Flags(c.below(9)-1), pick[int64](c, -1, 0, 1, 1<<40-1, 1<<40)
		if o.Op != tree.CreateTTL {
			o.TTL = 0
		}
	case c.uses(containerNodes, 3):
		o.Op, o.Flags = tree.CreateContainer, tree.Container
	case c.uses(ttlNodes, 3):
		o.Op = tree.CreateTTL
		o.Flags = tree.WithTTL
		o.TTL = max(1, pick[int64](c, 0, 1, 3, 10)*c.Tick.Milliseconds())
		if sequential {
			o.Flags = tree.SequentialWithTTL
		}
	case c.uses(ephemeralNodes, 3):
		o.Flags = tree.Ephemeral
		if sequential {
			o.Flags = tree.EphemeralSequential
		}
	case sequential:
		o.Flags = tree.PersistentSequential
	}
	if sequential && c.oneIn(3) {
		o.Path += "/"
	}
}

// drawMulti returns a transaction or a bundle of reads.
func (c *Client) drawMulti() tree.Operation {
	o := tree.Operation{Op: pick(c, tree.Multi, tree.Multi, tree.Multi, tree.MultiRead)}
	for range pick(c, 0, 1, 2, 2, 2, 3, 3, 4) {
		part := c.drawWrite()
		switch {
		case (o.Op == tree.MultiRead) != c.uses(invalidRequests, 30):
			part = tree.Operation{Op: pick(c, tree.GetData, tree.GetChildren), Path: c.drawReadPath()}
		case c.oneIn(5):
			part = tree.Operation{Op: tree.Check, Path: part.Path, Version: c.drawVersion(c.Stats[part.Path].Version)}
		case len(o.Parts) > 0 && c.oneIn(2): // A part that builds on an earlier one is likely to succeed.
			earlier := pick(c, o.Parts...)
			switch {
			case part.ACL == nil:
				part.Path, part.Version = earlier.Path, -1
			case earlier.Op == tree.Delete || !strings.HasPrefix(earlier.Path, "/a") || len(earlier.Path) > len("/a/a"):
				part.Path = earlier.Path
			default:
				part.Path = childPath(earlier.Path, "a")
			}
		}
		o.Parts = append(o.Parts, part)
	}
	return o
}

// drawACL returns an access control list, which may be invalid.
func (c *Client) drawACL() (acl []tree.ACL) {
	if c.uses(invalidRequests, 16) {
		return nil
	}
	for range 1 + c.below(3) {
		entry := tree.ACL{Permissions: pick(c, tree.All, tree.All&^(1<<c.below(5)), tree.Permissions(c.below(32))), Identity: pick(c, grantees...)}
		switch {
		case c.uses(invalidRequests, 12):
			entry.Identity = pick(c, invalidGrantees...)
		case c.oneIn(3):
			entry.Identity = pick(c, users...)
		case len(acl) > 0 && c.oneIn(6):
			entry = acl[0]
		}
		acl = append(acl, entry)
	}
	return acl
}

// drawLogin returns a successful login.
func (c *Client) drawLogin() zookeeper.Request {
	if c.oneIn(8) {
		return login(users[0], superuser)
	}
	return login(pick(c, users...))
}

// drawAccessRequest returns a request that reads or changes an ACL or the client's identities.
func (c *Client) drawAccessRequest() zookeeper.Request {
	o := tree.Operation{Op: pick(c, tree.GetACL, tree.GetACL, tree.SetACL, tree.SetACL, tree.SetACL, tree.WhoAmI), Path: c.drawPath()}
	switch {
	case c.oneIn(8):
		return c.drawLogin()
	case o.Op == tree.WhoAmI:
		o.Path = ""
	case o.Op == tree.SetACL:
		o.ACL, o.Version = c.drawACL(), c.drawVersion(c.Stats[o.Path].Aversion)
		if o.Path == "/" || c.oneIn(3) { // A closed root would make all later requests fail.
			o.ACL = tree.OpenACL()
		}
	}
	return zookeeper.Request{Operation: o}
}

// drawWatchRequest returns a request that adds, checks or removes a watch of the given kind, or
// sometimes of an invalid kind.
func (c *Client) drawWatchRequest(op tree.Op, kind int32) zookeeper.Request {
	if c.uses(invalidRequests, 10) {
		kind = pick[int32](c, -1, 0, 2, 6)
	}
	return zookeeper.Request{Operation: tree.Operation{Op: op}, WatchRequest: zookeeper.WatchRequest{Path: c.drawReadPath(), Kind: kind}}
}

// drawSetWatches returns a request that restores watches. The zxid that it claims to have seen is
// often that of a znode's last change, where a server must decide between firing and waiting.
func (c *Client) drawSetWatches() zookeeper.Request {
	paths := func(feature Feature) (list []string) {
		for c.uses(feature, 2) {
			list = append(list, c.drawReadPath())
		}
		return list
	}
	known := c.Stats[c.drawPath()]
	w := zookeeper.WatchRequest{
		RelativeZxid: pick(c, c.LastZxid, c.LastZxid, known.Mzxid, known.Pzxid, known.Mzxid-1, known.Pzxid-1),
		Data:         paths(oneTimeWatches), Exist: paths(oneTimeWatches), Children: paths(oneTimeWatches),
	}
	op := pick(c, zookeeper.SetWatches, zookeeper.SetWatches2, zookeeper.SetWatches2)
	if op == zookeeper.SetWatches2 {
		w.Persistent, w.Recursive = paths(persistentWatches), paths(persistentWatches)
	}
	return zookeeper.Request{Operation: tree.Operation{Op: op}, WatchRequest: w}
}

// drawQuotaRequests returns the requests with which ZooKeeper's shell sets, changes, shows or
// removes a quota.
func (c *Client) drawQuotaRequests() (requests []zookeeper.Request) {
	add := func(op tree.Op, path, data string) {
		o := tree.Operation{Op: op, Path: path, Data: data, Version: -1}
		if op == tree.Create {
			o.ACL = tree.OpenACL()
		}
		requests = append(requests, zookeeper.Request{Operation: o})
	}
	folder := quotaRoot + pick(c, "/a", "/a", "/a/a", "/b")
	limits, stats := folder+"/zookeeper_limits", folder+"/zookeeper_stats"
	text := fmt.Sprintf("count=%d,bytes=-1=;byteHardLimit=%d;countHardLimit=%d", pick(c, -1, 1), pick(c, -1, -1, 0, 1, 5, 10, 700), pick(c, -1, 0, 1, 2, 3, 5))
	switch c.below(6) {
	case 0, 1:
		add(tree.Create, folder, "")
		add(tree.Create, limits, text)
		add(tree.Create, stats, "count=0,bytes=0")
	case 2:
		add(tree.SetData, limits, pick(c, text, text, "count=1,bytes=1", "countHardLimit=many"))
	case 3:
		add(tree.Delete, pick(c, limits, stats), "")
	default:
		add(tree.GetData, stats, "")
	}
	return requests
}

// drawServerSpec returns a line of the configuration for a random server. The line may be invalid,
// or use the address of another server.
func (c *Client) drawServerSpec() string {
	id := pick(c, c.Servers...)
	switch {
	case c.uses(invalidRequests, 4):
		return fmt.Sprintf(pick(c, "server.%d=s1", "server.%d=s1:2888", "server.%d=s9:2888:x;2181", "host.%d=s9:1:2;3", "server.%d=s9:1:2;s9:x",
			"server.%d=s9:1:2", "server.%d=s1:2888:3999;s9:1", "server.%d=[::1:1:2;3", "server.%d=:1:2;3"), id)
	case c.oneIn(4): // An observer need not be a node of the simulation.
		return fmt.Sprintf("server.%d=[::%[1]d]:2888:3888:observer;%d", 90+c.below(2), 2181+c.below(3))
	}
	return fmt.Sprintf("server.%d=s%[1]d:2888:3888%s;s%[1]d:%[3]d", id, pick(c, "", "", ":participant", ":observer"), 2181+c.below(2))
}

// drawReconfigRequests returns a request to change the members, usually with the login that it
// needs.
func (c *Client) drawReconfigRequests() (requests []zookeeper.Request) {
	if !c.oneIn(4) {
		requests = append(requests, login(users[0], superuser))
	}
	change := zookeeper.ReconfigRequest{FromVersion: pick(c, -1, -1, c.Stats[configPath].Mzxid)}
	switch c.below(6) {
	case 0:
		change.Leaving = pick(c, fmt.Sprint(pick(c, c.Servers...)), "90,91", "x")
	case 1:
		change.Leaving, change.Joining = fmt.Sprint(pick(c, c.Servers...)), c.drawServerSpec()
	case 2:
		var lines []string
		for _, id := range c.Servers {
			lines = append(lines, fmt.Sprintf("server.%d=s%[1]d:2888:3888%s;s%[1]d:2181", id, pick(c, "", "", "", "", ":observer")))
		}
		if c.oneIn(4) {
			lines = append(lines, c.drawServerSpec())
		}
		change.Members = strings.Join(lines, ",")
	default:
		change.Joining = c.drawServerSpec()
	}
	return append(requests, zookeeper.Request{Operation: tree.Operation{Op: tree.Reconfigure}, Reconfig: change})
}
