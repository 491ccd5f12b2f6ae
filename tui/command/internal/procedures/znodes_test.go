//go:build unix

package procedures

import (
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/go-zookeeper/zk"

	"quorumlab/protocols/zookeeper/tree"
)

const (
	appPath, queuePath = "/app", "/app/queue"
	jobPrefix          = queuePath + "/job-"
	lockPath           = "/lock"
	// aclSuffix makes a path the name of its znode's ACL.
	aclSuffix = " acl"
)

// constantPaths are the first and the last znode of a backup. Only their owner may read them.
var constantPaths = []string{"/a", "/z"}

var (
	openACL     = zk.WorldACL(zk.PermAll)
	secretACL   = zk.DigestACL(zk.PermAll, "owner", "secret")
	readableACL = slices.Concat(secretACL, zk.WorldACL(zk.PermRead))

	aclsByProtection = [][]zk.ACL{openACL, readableACL, secretACL}
)

func fromTreeACL(acl []tree.ACL) (converted []zk.ACL) {
	if acl == nil {
		return openACL
	}
	for _, a := range acl {
		converted = append(converted, zk.ACL{Perms: int32(a.Permissions), Scheme: a.Identity.Scheme, ID: a.Identity.ID})
	}
	return converted
}

// nameOf returns the name under which a state has a znode. A job is known by its data, because its number may change.
func nameOf(path, data string) string {
	if strings.HasPrefix(path, jobPrefix) {
		return jobPrefix + data
	}
	return path
}

func describeData(data string) string { return "=" + data }

func describeACL(acl []zk.ACL) (text string) {
	for _, a := range acl {
		text += fmt.Sprintf("%s:%.8s:%d ", a.Scheme, a.ID, a.Perms)
	}
	return text
}

// addZnode appends to the values, so that a job which is there twice has a wrong one.
func (s state) addZnode(path, data string, acl []zk.ACL) state {
	if name := nameOf(path, data); !tree.IsInSubtree(path, "/zookeeper") {
		s[name] += describeData(data)
		s[name+aclSuffix] += describeACL(acl)
	}
	return s
}

// znodeClients use ZooKeeper's service through the client library for Go.
type znodeClients struct {
	*run
	// owner has the login, and is kept through all procedures, as an application would be. outsider has none.
	owner, outsider *zk.Conn
	// lockHolder is the session that has last taken the lock.
	lockHolder int64
	// czxids holds the identity of each znode that read has last found.
	czxids map[string]int64
}

func newZnodeClients(r *run) clients {
	z := &znodeClients{run: r}
	z.owner, z.outsider = z.connect(), z.connect()
	r.await("no client can log in", func() bool { return logIn(z.owner) == nil })
	return z
}

func (z *znodeClients) connect() *zk.Conn {
	conn, _, err := zk.Connect(z.addresses(clientPort), 40*time.Second, zk.WithLogger(log.New(io.Discard, "", 0)),
		zk.WithDialer(func(network, address string, _ time.Duration) (net.Conn, error) {
			return z.network.dial(z.ctx, network, address)
		}))
	z.must(err)
	return conn
}

func logIn(conn *zk.Conn) error { return conn.AddAuth("digest", []byte("owner:secret")) }

func (z *znodeClients) close() {
	z.owner.Close()
	z.outsider.Close()
}

// change records the write that send makes, and returns its error.
func (z *znodeClients) change(changes state, send func() error) (err error) {
	z.ledger.record(changes, func() outcome {
		if err = send(); err == nil {
			return acknowledged
		} else if slices.Contains([]error{zk.ErrNoNode, zk.ErrNodeExists, zk.ErrNotEmpty, zk.ErrNoAuth, zk.ErrNoServer}, err) {
			return refused
		}
		return unknown
	})
	return err
}

// create makes missing parents open and empty, as Curator does.
func (z *znodeClients) create(conn *zk.Conn, name, data string, flags int32, acl []zk.ACL) error {
	err := z.change(state{}.addZnode(name, data, acl), func() error {
		_, err := conn.Create(name, []byte(data), flags, acl)
		return err
	})
	if errors.Is(err, zk.ErrNoNode) {
		z.create(conn, path.Dir(name), "", 0, openACL)
	}
	return err
}

func (z *znodeClients) set(conn *zk.Conn, name, data string) error {
	return z.change(state{name: describeData(data)}, func() error {
		_, err := conn.Set(name, []byte(data), -1)
		return err
	})
}

func (z *znodeClients) setACL(conn *zk.Conn, name string, acl []zk.ACL) error {
	return z.change(state{name + aclSuffix: describeACL(acl)}, func() error {
		_, err := conn.SetACL(name, acl, -1)
		return err
	})
}

func (z *znodeClients) delete(conn *zk.Conn, path string) error {
	data, _, err := conn.Get(path)
	if err != nil {
		return err
	}
	name := nameOf(path, string(data))
	return z.change(state{name: "", name + aclSuffix: ""}, func() error { return conn.Delete(path, -1) })
}

func (z *znodeClients) deleteAll(conn *zk.Conn, path string) error {
	children, _, err := conn.Children(path)
	for _, child := range children {
		err = errors.Join(err, z.deleteAll(conn, path+"/"+child))
	}
	return errors.Join(err, z.delete(conn, path))
}

func (z *znodeClients) fill(largeCount int) {
	for _, name := range constantPaths {
		z.must(z.create(z.owner, name, z.newValue(), 0, secretACL))
	}
	z.must(z.create(z.owner, appPath, pick(z.random, "", z.newValue()), 0, readableACL))
	z.must(z.create(z.owner, queuePath, "", 0, pick(z.random, openACL, secretACL)))
	for i := range largeCount {
		z.must(z.create(z.owner, fmt.Sprint(appPath, "/large-", i), z.newLargeValue(), 0, secretACL))
	}
	value := z.newValue()
	z.must(z.create(z.owner, "/"+debit, value, 0, secretACL))
	z.must(z.create(z.owner, "/"+credit, value, 0, secretACL))
	z.must(z.setACL(z.owner, "/", readableACL))
}

func (z *znodeClients) anySetting() string { return fmt.Sprint(appPath, "/setting-", z.random.IntN(4)) }

func (z *znodeClients) work(onlyAdds bool) {
	setting, value, acl := z.anySetting(), z.newValue(), pick(z.random, aclsByProtection...)
	switch choice := z.random.IntN(10); {
	case choice < 3:
		if errors.Is(z.create(z.owner, jobPrefix, value, zk.FlagSequence, acl), zk.ErrNodeExists) {
			z.report("a queue has repeated a sequence number")
		}
	case choice == 3:
		z.change(state{"/" + debit: describeData(value), "/" + credit: describeData(value)}, func() error {
			_, err := z.owner.Multi(&zk.SetDataRequest{Path: "/" + debit, Data: []byte(value), Version: -1}, &zk.SetDataRequest{Path: "/" + credit, Data: []byte(value), Version: -1})
			return err
		})
	case choice < 6:
		if errors.Is(z.set(z.owner, setting, value), zk.ErrNoNode) {
			z.create(z.owner, setting, value, 0, acl)
		}
	case onlyAdds:
	case choice == 6:
		z.delete(z.owner, setting)
	case choice == 7:
		z.setACL(z.owner, setting, acl)
	default:
		if jobs, _, _ := z.owner.Children(queuePath); len(jobs) > 5 {
			z.delete(z.owner, queuePath+"/"+slices.Min(jobs))
		}
	}
}

func (z *znodeClients) intrude(isDeleted bool) {
	conn := z.connect()
	defer conn.Close()
	name := pick(z.random, "/intruder", appPath)
	if z.create(conn, name, z.newValue(), 0, openACL) == nil && isDeleted {
		z.delete(conn, name)
	}
}

// changeRootACL does that as a client without a login.
func (z *znodeClients) changeRootACL() {
	conn := z.connect()
	defer conn.Close()
	z.logf("an outsider sets the ACL of the root: %v", z.setACL(conn, "/", pick(z.random, openACL, zk.WorldACL(zk.PermAll&^zk.PermDelete))))
}

// read uses a new session, because a new ensemble rightly refuses the old ones until it has been restored.
func (z *znodeClients) read() (state, error) {
	conn := z.connect()
	defer conn.Close()
	if err := logIn(conn); err != nil {
		return nil, err
	}
	whole := state{}
	z.czxids = map[string]int64{}
	for paths := []string{"/"}; len(paths) > 0; paths = paths[1:] {
		data, stat, err := conn.Get(paths[0])
		if err != nil {
			return nil, err
		} else if stat.Mzxid > time.Now().UnixNano() {
			z.report("zxids are ahead of the clock, so that a later restore would repeat them")
		} else if stat.EphemeralOwner != 0 || paths[0] == "/zookeeper" {
			continue
		}
		acl, _, err := conn.GetACL(paths[0])
		var children []string
		if err == nil && stat.NumChildren > 0 {
			children, _, err = conn.Children(paths[0])
		}
		if err != nil {
			return nil, err
		}
		whole.addZnode(paths[0], string(data), acl)
		z.czxids[paths[0]] = stat.Czxid
		for _, child := range children {
			paths = append(paths, path.Join(paths[0], child))
		}
	}
	return whole, nil
}

func (z *znodeClients) findConstants() (found []bool) {
	conn := z.connect()
	defer conn.Close()
	for _, name := range constantPaths {
		_, _, err := conn.Get(name)
		if err == nil {
			z.report("less protected: a client without a login has read " + name)
		} else if errors.Is(err, zk.ErrNoNode) || errors.Is(err, zk.ErrNoAuth) {
			found = append(found, errors.Is(err, zk.ErrNoAuth))
		}
	}
	return found
}

func (z *znodeClients) trespass() bool {
	name := pick(z.random, constantPaths...)
	_, _, err := z.outsider.Get(name)
	return err == nil || z.outsider.Delete(name, -1) == nil
}

// rest checks that the lock lasts exactly as long as its holder's session, and takes it again if that has ended.
func (z *znodeClients) rest() {
	var stat *zk.Stat
	var isHeld bool
	z.await("a client of the application is not served", func() bool {
		_, err := z.owner.Sync(lockPath)
		if err == nil {
			isHeld, stat, err = z.owner.Exists(lockPath)
		}
		return err == nil
	})
	session := z.owner.SessionID()
	if isHeld != (session == z.lockHolder) || isHeld && stat.EphemeralOwner != session {
		z.fail("the lock does not end with its session", "session %#x took it, and is now %#x; the znode is %+v", z.lockHolder, session, stat)
	}
	if !isHeld {
		_, err := z.owner.Create(lockPath, nil, zk.FlagEphemeral, secretACL)
		z.must(err)
		z.lockHolder = session
	}
}
