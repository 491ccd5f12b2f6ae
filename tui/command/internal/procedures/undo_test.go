//go:build unix

package procedures

import (
	"context"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/go-zookeeper/zk"

	"quorumlab/protocols/zookeeper/tree"
)

// undo makes a mistake, lets the clients go on, and follows undo.md.
func (r *run) undo(f fault) {
	z := r.clients.(*znodeClients)
	before, formerIdentities := r.current, z.czxids
	subtree := pick(r.random, appPath, appPath, queuePath, queuePath, "/")
	points := z.makeMistake(subtree)
	if r.random.IntN(4) > 0 {
		r.work()
	}
	file := r.saveStateBefore(points)
	before = maps.Clone(before)
	maps.DeleteFunc(before, func(name, _ string) bool { return !tree.IsInSubtree(strings.TrimSuffix(name, aclSuffix), subtree) })
	u := undo{before: before, formerIdentities: formerIdentities, decisions: map[string]string{}}
	for {
		r.settle()
		u.current, u.identities = r.current, z.czxids
		attempt, isDisturbed, isDone := r.attemptUndo(u, f, "restore", file, "--subtree", subtree)
		if isDone && r.random.IntN(4) > 0 { // Otherwise the operator is not sure, and repeats it.
			return
		} else if isDone || isDisturbed {
			f = noFault
			continue
		}
		u.current, u.identities = r.current, z.czxids
		conflicts := slices.DeleteFunc(slices.Sorted(maps.Keys(before)), func(path string) bool {
			return !u.isConflict(path) || !attempt.names(path) || u.decision(path) != ""
		})
		if len(conflicts) == 0 {
			r.mustSucceed("an undo", attempt)
		}
		for _, path := range conflicts {
			u.decisions[path] = pick(r.random, overwrite, keep)
			r.counts["undo "+u.decisions[path]]++
		}
	}
}

// makeMistake deletes a subtree, or changes znodes in it. It returns the ways in which an operator can name the moment before.
func (z *znodeClients) makeMistake(subtree string) (points []string) {
	conn := z.connect() // The server may still make an older session reconnect, if an export has changed its password.
	defer conn.Close()
	z.must(logIn(conn))
	stat, err := conn.Set(lockPath, nil, -1)
	z.must(err)
	points = []string{fmt.Sprintf("@%#x", stat.Mzxid)}
	if subtree != "/" && z.random.IntN(4) > 0 {
		z.logf("%s is deleted by mistake", subtree)
		z.must(z.deleteAll(conn, subtree))
		return append([]string{"@before:" + subtree}, points...)
	}
	z.logf("%s is changed by mistake", subtree)
	if acl := pick(z.random, aclsByProtection...); subtree != "/" || !slices.Equal(acl, openACL) { // An outsider would delete everything.
		z.must(z.setACL(conn, subtree, acl))
	}
	z.must(z.set(conn, subtree, z.newValue()))
	return points
}

// saveStateBefore tries each point on each running server, since a history may have gaps, and a deletion may be ambiguous.
func (r *run) saveStateBefore(points []string) (file string) {
	r.awaitReady()
	var attempt result
	for _, point := range points {
		for _, index := range r.random.Perm(len(nodeIDs)) {
			file = r.newName("before")
			if attempt = r.quorumlab(r.ctx, "data", "backup", r.dataDir(nodeIDs[index])+point, file); attempt.code == 0 {
				return file
			}
		}
	}
	r.mustSucceed("saving the state before a mistake", attempt)
	return ""
}

const overwrite, keep = "--overwrite", "--keep"

// An undo holds what is known before its command runs.
type undo struct {
	// before is the subtree before the mistake, and current the whole state now.
	before, current state
	// The identities are the czxids of the znodes then and now.
	formerIdentities, identities map[string]int64
	// decisions holds the flag that the operator gives for a path.
	decisions map[string]string
}

// decision returns the flag that covers a path, or "".
func (u undo) decision(name string) string {
	if flag := u.decisions[name]; flag != "" || name == "/" {
		return flag
	}
	return u.decision(path.Dir(name))
}

// hasOthersData reports whether a newer znode of the same name holds somebody's write.
func (u undo) hasOthersData(name string) bool {
	return u.identities[name] != u.formerIdentities[name] && u.current[name] != u.before[name]
}

func (u undo) wouldExpose(name string) bool {
	return protection(u.before[name+aclSuffix]) < protection(u.current[name+aclSuffix])
}

func (u undo) isConflict(name string) bool {
	return u.current[name] != "" && !strings.HasSuffix(name, aclSuffix) && (u.hasOthersData(name) || u.wouldExpose(name))
}

func protection(acl string) int {
	return slices.IndexFunc(aclsByProtection, func(other []zk.ACL) bool { return describeACL(other) == acl })
}

func (r *run) attemptUndo(u undo, f fault, args ...string) (attempt result, isDisturbed, isDone bool) {
	for _, path := range slices.Sorted(maps.Keys(u.decisions)) {
		args = append(args, u.decisions[path], path)
	}
	listed := r.operate(r.ctx, append(args, "--dry-run")...)
	began := r.ledger.now()
	stop := r.startClients(true)
	attempt, isDisturbed = r.disturb(f, 40*time.Millisecond+4*r.transferTime, func(ctx context.Context) result { return r.operate(ctx, args...) })
	stop()
	if isDisturbed {
		r.sleep(abandonTime)
	}
	whole := r.observe()
	isDone = r.checkAttempt("an undo", attempt, isDisturbed, whole, u.effect(listed, began, r.ledger.now())...)
	return attempt, isDisturbed, isDone
}

// effect returns the writes of an undo between two moments, of which the dry run has listed the changes.
func (u undo) effect(listed result, began, ended moment) []*write {
	// What is missing returns, but replaces nothing that a client creates meanwhile.
	returns := &write{state{}, began, began, acknowledged}
	reverts := &write{state{}, began, ended, acknowledged}
	mayRevert := &write{state{}, began, ended, unknown}
	for name, value := range u.before {
		znode, isACL := strings.CutSuffix(name, aclSuffix)
		decision := u.decision(znode)
		switch {
		case u.current[name] == "":
			if returns.changes[name] = value; decision == overwrite || znode == appPath || znode == queuePath { // A client may create a parent.
				mayRevert.changes[name] = value
			}
		case u.current[name] != value && !listed.names(znode):
			// It must stay, and then the undo is incomplete unless the operator has said so.
			if decision != keep && !(isACL && u.wouldExpose(znode)) {
				reverts.changes[name] = "named by the dry run"
			}
		case isACL && u.wouldExpose(znode) && decision != overwrite, u.hasOthersData(znode) && decision == keep:
		case u.hasOthersData(znode) && decision == "":
			reverts.changes[name] = "decided by the operator"
		case decision == keep && u.isConflict(znode), isACL && u.wouldExpose(znode):
			mayRevert.changes[name] = value
		default:
			reverts.changes[name] = value
		}
	}
	return []*write{returns, reverts, mayRevert}
}
