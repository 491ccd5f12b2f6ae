//go:build unix

package procedures

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"math"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"quorumlab/network/tcp"
	"quorumlab/tui/command/internal/cli"
)

// A backup is a file that has been checked.
type backup struct {
	file     string
	contents state
	// began is a moment before which it lacks no acknowledged write.
	began moment
}

// nightly returns the file that the scheduled job of back-up.md replaces.
func (r *run) nightly() string { return filepath.Join(r.root, "nightly") }

// backUp runs that job while clients work.
func (r *run) backUp(f fault) {
	for ; ; f = noFault {
		stop := r.startClients(false)
		r.sleep(r.upTo(20 * time.Millisecond))
		began, former, start := r.ledger.now(), r.readFile(r.nightly()), time.Now()
		attempt, isDisturbed := r.disturb(f, 15*time.Millisecond+r.transferTime, func(ctx context.Context) result { return r.tools.backUp(ctx, r.nightly()) })
		stop()
		if !isDisturbed {
			r.mustSucceed("the scheduled backup", attempt)
			if age, isServer := r.backupAge(); isServer && age > time.Since(start).Seconds()+1 {
				r.fail("the alert does not know of a good backup", "its age is %v s", age)
			}
		}
		if attempt.code == 0 {
			r.keepNightly(began)
		} else if !bytes.Equal(former, r.readFile(r.nightly())) {
			r.fail("a backup has failed, but replaced the file", "exit code %d", attempt.code)
		}
		if r.settle(); attempt.code == 0 {
			return
		}
	}
}

// backupAge returns the lowest value of the metric on which the alert BackupTooOld rests. Embedded replicas have none.
func (r *run) backupAge() (seconds float64, isServer bool) {
	if r.kind.isEmbedded {
		return 0, false
	}
	client := http.Client{Transport: &http.Transport{DialContext: tcp.Dial, DisableKeepAlives: true}}
	seconds = math.Inf(1)
	for _, address := range r.addresses(adminPort) {
		response, err := client.Get("http://" + operatorLogin + "@" + address + "/metrics")
		r.must(err)
		metrics, err := io.ReadAll(response.Body)
		r.must(errors.Join(err, response.Body.Close()))
		_, value, _ := strings.Cut(string(metrics), "\nquorumlab_backup_age_seconds")
		var labels string
		var age float64
		_, err = fmt.Sscan(value, &labels, &age)
		r.must(err)
		seconds = min(seconds, age)
	}
	return seconds, true
}

// keepNightly checks the file that the job has just written, and keeps a copy.
func (r *run) keepNightly(began moment) {
	b := backup{r.newName("backup"), r.tools.contents(r.nightly()), began}
	r.check("a backup lacks a write", r.ledger.violationsSince(began, b.contents))
	r.must(os.WriteFile(b.file, r.readFile(r.nightly()), 0o600))
	r.backups = append(r.backups, b)
}

// restoreBackup goes back to any earlier backup. The job's file may then be of a later state, or of another descendant.
func (r *run) restoreBackup(f fault) {
	if len(r.backups) == 0 {
		r.backUp(noFault)
	}
	r.discardBackups(1 + r.random.IntN(len(r.backups)))
	r.restore(r.backups[len(r.backups)-1], f)
}

// discardBackups keeps the given number of the oldest.
func (r *run) discardBackups(count int) {
	r.discarded, r.backups = append(r.discarded, r.backups[count:]...), r.backups[:count]
}

// leaveLine is for a migration, because ZooKeeper's files do not say which cluster they are from.
func (r *run) leaveLine() {
	r.discardBackups(0)
	os.Remove(r.nightly())
}

// restore follows lost-majority.md from step 2. If something else gets in first, the operator forms yet another cluster.
func (r *run) restore(b backup, f fault) {
	if !r.restoreIntoNewCluster(b, f, r.random.IntN(10)) {
		r.restoreIntoNewCluster(b, noFault, -1)
	}
	r.restored = b.contents
	r.clients.rest()
}

// What may get into a new cluster. With any other number, clients only read.
const (
	writesBefore = iota
	deletesBefore
	writesMeanwhile
	setsRootACL
	setsRootACLMeanwhile
	wrongBackup
	damagedBackup
)

func (r *run) restoreIntoNewCluster(b backup, f fault, intrusion int) (isRestored bool) {
	r.newCluster()
	znodes, hasZnodes := r.clients.(*znodeClients)
	r.awaitsRestore = hasZnodes && r.random.IntN(3) == 0
	r.start(nodeIDs...)
	r.confirm(r.kind.empty)
	r.awaitLeader()
	if age, isServer := r.backupAge(); isServer && !math.IsInf(age, 1) {
		r.fail("the alert takes a new cluster for backed up", "the age is %v s", age)
	}
	formed := r.ledger.acknowledgedCount
	switch {
	case intrusion == writesBefore || intrusion == deletesBefore:
		r.clients.intrude(intrusion == deletesBefore)
	case intrusion == setsRootACL && hasZnodes:
		znodes.changeRootACL()
		formed = r.ledger.acknowledgedCount
	case intrusion == wrongBackup && len(r.discarded) > 0:
		r.counts["wrong backup"]++
		if isDone, _ := r.attemptRestore(pick(r.random, r.discarded...), pick(r.random, kill, interrupt, lateRequest), false, false, func() {}); isDone {
			return false
		}
	case intrusion == damagedBackup:
		r.restoreDamagedCopy(b)
	}
	hasData := r.ledger.acknowledgedCount > formed
	r.logf("awaitRestore: %v; a client has written: %v", r.awaitsRestore, hasData)
	for ; ; f = noFault {
		visit, mayHaveData := func() {}, hasData
		if intrusion == writesMeanwhile {
			visit, mayHaveData = func() { r.clients.intrude(false) }, true
		} else if intrusion == setsRootACLMeanwhile && hasZnodes {
			visit = znodes.changeRootACL
		}
		isDone, isDisturbed := r.attemptRestore(b, f, hasData, mayHaveData, visit)
		if isDone || !isDisturbed || mayHaveData {
			return isDone
		}
	}
}

// differingEntries returns the keys and znodes that only one of two backups has, with the same versions, times and zxids.
func (r *run) differingEntries(files ...string) []string {
	counts := map[string]int{}
	for _, file := range files {
		for line := range strings.Lines(string(r.readFile(file))) {
			if strings.HasPrefix(line, `{"key":`) || strings.HasPrefix(line, `{"path":`) && !strings.HasPrefix(line, `{"path":"/zookeeper/config"`) {
				counts[fmt.Sprintf("%.500s", line)]++
			}
		}
	}
	maps.DeleteFunc(counts, func(_ string, count int) bool { return count == len(files) })
	return slices.Sorted(maps.Keys(counts))
}

// attemptRestore runs the command once. A client calls visit at some moment meanwhile.
func (r *run) attemptRestore(b backup, f fault, hasData, mayHaveData bool, visit func()) (isDone, isDisturbed bool) {
	began, duration := r.ledger.now(), 30*time.Millisecond+4*r.transferTime
	delay := r.upTo(duration)
	visited := make(chan struct{})
	go func() {
		defer close(visited)
		r.sleep(delay)
		visit()
	}()
	stop := r.meanwhile(r.watchForHalves())
	attempt, isDisturbed := r.disturb(f, duration, func(ctx context.Context) result { return r.tools.restore(ctx, b.file) })
	stop()
	<-visited
	if attempt.code == 0 && hasData {
		r.fail("a restore has undone what a client wrote or deleted", "the cluster was not new")
	} else if !isDisturbed && !mayHaveData {
		r.mustSucceed("a restore", attempt)
	}
	if isDisturbed {
		r.sleep(pick(r.random, 5*time.Second, abandonTime))
	}
	whole := r.observeNewCluster(attempt)
	// What a client writes meanwhile must outlast the restore, but the root's ACL must not.
	rootACL, ended := state{}, r.ledger.now()
	if acl, hasACL := b.contents["/"+aclSuffix]; hasACL {
		rootACL["/"+aclSuffix] = acl
	}
	isDone = r.checkAttempt("a restore", attempt, isDisturbed, whole, &write{b.contents, began, began, acknowledged}, &write{rootACL, ended, ended, acknowledged})
	switch former := r.readFile(r.nightly()); {
	case mayHaveData:
	case !isDone:
		if file := r.newName("unrestored"); r.tools.backUp(r.ctx, file).code == 0 {
			r.check("a backup has a part of a restore", r.ledger.violationsSince(r.ledger.now(), r.tools.contents(file)))
		}
		if former != nil {
			if r.tools.backUp(r.ctx, r.nightly()); !bytes.Equal(former, r.readFile(r.nightly())) {
				r.fail("a backup of a cluster that awaits its restore has replaced a good one", "%s", r.nightly())
			}
		}
	case attempt.code == 0 && r.random.IntN(3) > 0:
		file := r.newName("restored")
		r.mustSucceed("the backup of a restored cluster", r.tools.backUp(r.ctx, file))
		r.check("a restored cluster differs from its backup", r.differingEntries(file, b.file))
	default:
		// An operator who has seen a failure runs the command again. Replica.Restore promises to refuse that.
		if again := r.tools.restore(r.ctx, b.file); !r.kind.isEmbedded {
			r.mustSucceed("a repeated restore", again)
		}
		r.check("a repeated restore has changed something", r.ledger.violationsSince(r.ledger.now(), r.observe()))
	}
	return isDone, isDisturbed
}

// restoreDamagedCopy checks that a file which is cut off, or has a wrong bit, changes nothing.
func (r *run) restoreDamagedCopy(b backup) {
	content, file := r.readFile(b.file), r.newName("damaged")
	if at := r.random.IntN(len(content) - 100); r.random.IntN(2) == 0 { // The last line of a text has no checksum of its own.
		content = content[:pick(r.random, 0, at, len(content)-2)]
	} else {
		content[at] ^= 1
	}
	r.must(os.WriteFile(file, content, 0o600))
	r.counts["damaged backup"]++
	attempt := r.tools.restore(r.ctx, file)
	if attempt.code == 0 || attempt.code == cli.ExitInconclusive {
		r.fail("a damaged backup is not refused", "exit code %d", attempt.code)
	}
	r.checkAttempt("a restore", attempt, false, r.observeNewCluster(attempt))
}

// watchForHalves returns a client that reports if it misses a value of the backup after it has seen one.
func (r *run) watchForHalves() func() {
	hasSeen := false
	return func() {
		found := r.clients.findConstants()
		if hasSeen = hasSeen || len(found) > 0 && found[0]; hasSeen && slices.Contains(found, false) {
			r.report("a client has seen a part of a restore")
		}
		hasSeen = hasSeen || slices.Contains(found, true)
	}
}

// awaitLeader waits until a new cluster can be restored.
func (r *run) awaitLeader() {
	if !r.awaitsRestore {
		r.awaitReady()
		return
	}
	r.await("there is no leader", func() bool {
		_, isLeader := r.status(r.leader())
		return isLeader
	})
}

// observeNewCluster is observe for a cluster that may still keep clients out. They see nothing then.
func (r *run) observeNewCluster(attempt result) state {
	r.awaitLeader()
	if r.awaitsRestore && attempt.code != 0 {
		if isReady, _ := r.status(r.leader()); !isReady {
			return maps.Clone(r.kind.empty)
		}
	}
	return r.observe()
}
