//go:build unix

package procedures

import (
	"bytes"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"quorumlab/tui/command/internal/cli"
)

// A disaster is what has stopped a cluster for good.
type disaster struct {
	survivors []int
	// damaged is a survivor, or 0. Its log or its snapshot has a wrong bit in damagedValue.
	damaged      int
	damagedValue string
	isInSnapshot bool
	// hasIntactCopy is true if the log of another replica has the damaged record.
	hasIntactCopy bool
	// lagging is a node that was paused at the end, or 0. calm is a moment before which all nodes had every write.
	lagging int
	calm    moment
	// valueAfterCalm sorts after the values of those writes.
	valueAfterCalm string
}

// causeDisaster stops all nodes while clients work, and destroys some disks.
func (r *run) causeDisaster() (d disaster) {
	d.calm, d.valueAfterCalm = r.ledger.now(), r.newValue()
	stop := r.startClients(false)
	if !r.kind.isSharded && r.random.IntN(2) == 0 {
		d.lagging = pick(r.random, r.leader(), pick(r.random, nodeIDs...))
		r.logf("node %d pauses", d.lagging)
		r.network.setPaused(d.lagging, true)
		r.sleep(pick(r.random, 0, 8*time.Second))
		defer r.meanwhile(func() { r.clients.work(false) })()
		if r.sleep(30 * time.Millisecond); r.random.IntN(2) == 0 {
			if began := r.ledger.now(); r.tools.backUp(r.ctx, r.nightly()).code == 0 {
				r.keepNightly(began)
			}
		}
	}
	r.sleep(20*time.Millisecond + r.upTo(60*time.Millisecond))
	r.logf("all nodes crash")
	r.crash(nodeIDs...)
	stop()
	order, lostCount := r.random.Perm(len(nodeIDs)), r.random.IntN(len(nodeIDs))
	for i, index := range order {
		if id := nodeIDs[index]; i < lostCount {
			r.loseDisk(id)
		} else {
			d.survivors = append(d.survivors, id)
		}
	}
	return d
}

// damageSurvivor returns the disaster with a wrong bit on one of the remaining disks, and a function that corrects that.
func (r *run) damageSurvivor(d disaster) (_ disaster, correct func()) {
	id, pattern := pick(r.random, d.survivors...), logFiles
	if len(r.filesOf(id, snapshotFiles)) > 0 && r.random.IntN(2) == 0 {
		pattern = snapshotFiles
	}
	intact := r.filesOf(id, pattern)
	if d.damagedValue = r.damageDisk(id, pattern); d.damagedValue != "" {
		d.damaged, d.isInSnapshot = id, pattern == snapshotFiles
		d.hasIntactCopy = !r.kind.isSharded && !d.isInSnapshot && slices.ContainsFunc(d.survivors, func(other int) bool {
			// A deposed leader may have the request in an entry that was never committed, and its successor in another.
			return other != id && r.hasInLog(other, d.damagedValue) && (other != d.lagging || d.damagedValue < d.valueAfterCalm)
		})
		r.counts["damaged survivor"]++
	}
	return d, func() {
		for name, content := range intact {
			r.must(os.WriteFile(name, content, 0o600))
		}
	}
}

// extraRescues is how many other damages of each disaster are tried. A rescue costs far less than the chain before it.
const extraRescues = 2

// rescue follows lost-majority.md, or commit.md for shards.
func (r *run) rescue(f fault) {
	d := r.causeDisaster()
	for range extraRescues {
		damaged, correct := r.damageSurvivor(d)
		r.saveWhatIsLeft(damaged)
		correct()
	}
	if len(d.survivors) == len(nodeIDs) || r.random.IntN(2) == 0 {
		d, _ = r.damageSurvivor(d)
	}
	saved, isUsable := r.saveWhatIsLeft(d)
	if r.isOver = !isUsable; isUsable {
		r.restore(saved, f)
	}
}

// saveWhatIsLeft makes a backup of the survivors, and checks it. isUsable is false if the application would need a repair by
// hand, which the chain leaves out.
func (r *run) saveWhatIsLeft(d disaster) (_ backup, isUsable bool) {
	var sources []string
	savesEach := d.damaged == 0 && !r.kind.isSharded && !r.kind.isEmbedded && r.protocol != "paxos" && r.random.IntN(4) == 0
	for _, id := range d.survivors {
		source := r.dataDir(id)
		if savesEach {
			source = r.newName("saved")
			r.mustSucceed("saving an intact folder", r.tools.rescue(source, r.dataDir(id)))
		}
		sources = append(sources, source)
	}
	var named backup
	if len(r.backups) > 0 && r.random.IntN(4) > 0 {
		named = r.backups[len(r.backups)-1]
		sources = append(sources, named.file)
	}
	r.inDoubt = result{}
	file := r.newName("rescued")
	attempt := r.tools.rescue(file, sources...)
	if !exists(file) && r.kind.isEmbedded && d.isInSnapshot && len(sources) == 1 {
		return backup{}, false // Salvage may refuse to give a program a state that its commands could not have made.
	} else if !exists(file) || attempt.code != 0 && attempt.code != cli.ExitInconclusive {
		r.fail("a rescue fails without a cause", "exit code %d", attempt.code)
	}
	whole := r.tools.contents(file)
	hasWrongValue := d.isInSnapshot && attempt.code != 0 && excuseWrongValue(d, whole, func(name string) bool { return named.file == "" || r.isNamed(name, attempt) })
	owed := func(name string) moment { return max(r.owedByDisks(d, attempt, name, whole[name]), named.began) }
	r.check("a rescue lacks a write that a disk or the backup has, or that it could name", r.ledger.violations(whole, owed, attempt.code == 0))
	isConstantLost := slices.ContainsFunc(r.kind.constants, func(name string) bool { return whole[name] == "" })
	return backup{file: file, contents: whole}, !hasWrongValue && !isConstantLost && r.ledger.violationsSince(0, whole) == nil
}

// isNamed reports whether a rescue has named a key or a znode. The ledger knows no job's path, and Salvage no program's keys.
func (r *run) isNamed(name string, attempt result) bool {
	return r.kind.isEmbedded || strings.HasPrefix(name, jobPrefix) || attempt.names(strings.TrimSuffix(name, aclSuffix))
}

// excuseWrongValue corrects the value that a damaged snapshot has given to names for which that is excused, and reports whether there were any.
func excuseWrongValue(d disaster, whole state, isExcused func(name string) bool) (hasCorrected bool) {
	correct := strings.NewReplacer("w"+d.damagedValue[1:], d.damagedValue).Replace
	for name, value := range maps.Clone(whole) {
		if (correct(name) != name || correct(value) != value) && isExcused(name) {
			delete(whole, name)
			whole[correct(name)], hasCorrected = correct(value), true
		}
	}
	return hasCorrected
}

// owedByDisks returns the moment before which a rescue must have all acknowledged writes to a name, to which it gives value.
func (r *run) owedByDisks(d disaster, attempt result, name, value string) moment {
	owed := r.ledger.now()
	if !r.kind.isSharded && len(d.survivors) == 1 && (d.lagging == 0 || d.lagging == d.survivors[0]) || r.inDoubt.names(name) {
		owed = d.calm
	}
	isAtRisk := d.damaged != 0 && !d.hasIntactCopy && (r.kind.hasZnodes || r.isDamaged(name, d, owed)) // A write to a znode may depend on any other.
	if r.kind.isSharded {
		if isAtRisk = isAtRisk && shardOf(name) == d.damaged; !slices.Contains(d.survivors, shardOf(name)) {
			isAtRisk = true
			if value == "" && attempt.code != 0 { // Nothing that is left knows this key.
				return 0
			}
		}
	}
	if isAtRisk && attempt.code != 0 && (d.isInSnapshot || r.isNamed(name, attempt)) {
		return 0
	}
	return owed
}

// isDamaged reports whether the damaged record may have been the last write to a name before the moment owed. A restore
// writes many names in one record, and a shard also logs the value that a write replaces.
func (r *run) isDamaged(name string, d disaster, owed moment) bool {
	isLost := func(value string) bool { return strings.HasPrefix(value, d.damagedValue) }
	isAsRestored := slices.Contains(r.ledger.possible(name, owed), r.restored[name])
	return d.isInSnapshot || slices.ContainsFunc(r.ledger.possible(name, 0), isLost) || isAsRestored && slices.ContainsFunc(slices.Collect(maps.Values(r.restored)), isLost)
}

func (r *run) hasInLog(id int, value string) bool {
	for _, content := range r.filesOf(id, logFiles) {
		if bytes.Contains(content, []byte(value)) {
			return true
		}
	}
	return false
}
