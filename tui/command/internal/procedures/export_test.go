//go:build unix

package procedures

import (
	"context"
	"os"
	"path/filepath"
	"time"

	"quorumlab/network/server/nodeconfig"
	"quorumlab/network/server/zkfolder"
)

// export follows go-back.md with a majority, and then either cancels, or migrates from the files as migrate.md says.
// A takeover reads them as ZooKeeper would, and so stands in for it.
func (r *run) export(f fault) {
	z := r.clients.(*znodeClients)
	session := z.owner.SessionID()
	stop := r.startClients(false)
	export := func(ctx context.Context) result { return r.operate(ctx, "export") }
	attempt, isDisturbed := r.disturb(f, pick(r.random, 30*time.Millisecond, 300*time.Millisecond, 3*time.Second), export)
	if isDisturbed {
		r.sleep(pick(r.random, 5*time.Second, abandonTime))
		r.await("an export fails without a cause", func() bool { return export(r.ctx).code == 0 })
	} else {
		r.mustSucceed("an export", attempt)
	}
	stop()
	frozen := r.ledger.now()
	for _, id := range nodeIDs {
		if file := r.newName("imported"); r.importFolder(r.dataDir(id), file).code == 0 {
			r.check("an export lacks a write", r.ledger.violationsSince(frozen, r.tools.contents(file)))
		} else if !isDisturbed {
			r.fail("a server has no export", "node %d", id)
		}
	}
	if r.random.IntN(2) == 0 {
		r.cancelExport()
	} else {
		r.crash(nodeIDs...)
		for _, id := range nodeIDs {
			r.must(os.RemoveAll(filepath.Join(r.dataDir(id), nodeconfig.OwnFolder)))
			r.must(os.RemoveAll(filepath.Join(r.dataDir(id), "log", nodeconfig.OwnFolder)))
		}
		r.takeOver(f)
	}
	if f == noFault && z.owner.SessionID() != session {
		r.fail("an export has ended a session", "%#x", session)
	}
}

func (r *run) importFolder(dataDir, file string) result {
	logs := filepath.Join(dataDir, "log", zkfolder.Subfolder)
	present, _ := os.ReadDir(logs)
	if snapshots, _ := filepath.Glob(filepath.Join(dataDir, zkfolder.Subfolder, "snapshot.*")); len(present) == 0 && len(snapshots) == 1 {
		// An import needs a log, which ZooKeeper would have begun. This one has only its header.
		logs = r.newName("logs")
		r.must(os.Mkdir(logs, 0o700))
		r.must(os.WriteFile(filepath.Join(logs, "log"+filepath.Ext(snapshots[0])), append([]byte("ZKLG\x00\x00\x00\x02"), make([]byte, 8)...), 0o600))
	}
	return r.quorumlab(r.ctx, "cluster", "import", dataDir, file, "--logs", logs)
}

// cancelExport checks that ZooKeeper could not start on the files once they are outdated.
func (r *run) cancelExport() {
	r.mustSucceed("canceling an export", r.operate(r.ctx, "export", "--cancel"))
	r.counts["canceled export"]++
	r.settle()
	r.work()
	for _, id := range nodeIDs {
		if file := r.newName("imported"); r.importFolder(r.dataDir(id), file).code == 0 {
			r.check("an outdated export is left", r.ledger.violationsSince(r.ledger.now(), r.tools.contents(file)))
		}
	}
}

// migrate follows go-back.md without a majority. It brings the files back by a takeover, or by an import and a restore.
func (r *run) migrate(f fault) {
	stop := r.startClients(false)
	r.sleep(r.upTo(60 * time.Millisecond))
	r.crash(nodeIDs...)
	stop()
	order, folder, file := r.random.Perm(len(nodeIDs)), r.newName("for-zookeeper"), r.newName("imported")
	r.mustSucceed("an offline export", r.quorumlab(r.ctx, "data", "export", r.dataDir(nodeIDs[order[0]]), r.dataDir(nodeIDs[order[1]]), folder))
	r.must(os.MkdirAll(filepath.Join(folder, "log", zkfolder.Subfolder), 0o700)) // ZooKeeper makes it when it starts.
	r.mustSucceed("an import", r.importFolder(folder, file))
	imported := backup{file: file, contents: r.tools.contents(file)}
	r.check("an offline export lacks a write", r.ledger.violationsSince(r.ledger.now(), imported.contents))
	if r.random.IntN(3) == 0 {
		r.leaveLine()
		r.restore(imported, f)
		return
	}
	r.newCluster()
	r.confirm(imported.contents)
	for _, id := range nodeIDs {
		r.must(os.CopyFS(r.dataDir(id), os.DirFS(folder)))
	}
	r.takeOver(f)
}

// takeOver starts the servers on ZooKeeper's files.
func (r *run) takeOver(f fault) {
	r.leaveLine()
	r.awaitsRestore, r.restored = false, r.current
	r.logf("the servers take over ZooKeeper's files")
	r.counts["takeover"]++
	r.start(nodeIDs...)
	stop := r.meanwhile(func() {
		if found := r.clients.findConstants(); len(found) > 0 && !found[0] || len(found) > 1 && !found[1] {
			r.report("a client has seen a part of a takeover")
		}
	})
	if f == shortPause || f == longPause || f == crash {
		r.sleep(r.upTo(200 * time.Millisecond))
		r.inject(f, pick(r.random, nodeIDs...), nil)
	}
	r.awaitReady()
	stop()
	r.settle()
}
