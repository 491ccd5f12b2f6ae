package datadir

import (
	"encoding/binary"
	"slices"
	"strings"
	"testing"

	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/tree"
)

func mustRead(t *testing.T, files directoryFiles) *Data {
	t.Helper()
	d, err := Read(files.folder(), files.folder())
	if err != nil {
		t.Fatal(err)
	}
	return d
}

// Whichever snapshot a server has, it passes through the same states, and they are those of the leader.
func TestDigestsOfRealFolders(t *testing.T) {
	for version, all := range folders(t) {
		whole := mustRead(t, all)
		if whole.states[0].Zxid != 0 {
			t.Errorf("%s: the older snapshots are not used: %v", version, whole.states)
		}
		for _, name := range listFiles(all.folder(), "snapshot") {
			d := mustRead(t, directoryFiles{name: all[name], "log.1": logOf(transactionsOf(all)...)})
			if !d.leader.isEqual || d.DigestMismatch != nil {
				t.Errorf("%s/%s: %v", version, name, d.DigestMismatch)
			}
			for _, state := range d.states {
				if !slices.Contains(whole.states, state) {
					t.Errorf("%s/%s has the state %v, which is not among %v", version, name, state, whole.states)
				}
			}
		}
	}
}

func TestDigestCoversTheContents(t *testing.T) {
	all := folders(t)["3.8.6"]
	for name, change := range map[string]func(*Data, *znode){
		"data":     func(_ *Data, z *znode) { z.Data += "x" },
		"ACL":      func(_ *Data, z *znode) { z.acl = newAccessList([]tree.ACL{{Permissions: tree.Read}}) },
		"version":  func(_ *Data, z *znode) { z.Version++ },
		"sequence": func(_ *Data, z *znode) { z.Creates++ },
		"owner":    func(_ *Data, z *znode) { z.Session++ },
		"session":  func(d *Data, _ *znode) { d.openSession(99, 1000) },
	} {
		d := mustRead(t, all)
		before := d.digests.own
		change(d, d.nodes["/eph"])
		if d.onDataChanged("/eph", d.nodes["/eph"]); d.digests.own == before {
			t.Errorf("the digest does not cover the %s", name)
		}
	}
}

// The real log is split into two epochs. If the first loses its end, only ZooKeeper's digests show it.
func TestLeadersDigestsShowTheLostEndOfAnEpoch(t *testing.T) {
	all := folders(t)["3.8.6"]
	transactions := transactionsOf(all)
	next := slices.Clone(transactions[0]) // It opens a session, which does not change the digest.
	binary.BigEndian.PutUint64(next[12:], 1<<32|1)
	last := transactions[len(transactions)-1]
	copy(next[len(next)-8:], last[len(last)-8:])
	for kept, isComplete := range map[int]bool{len(transactions): true, 5: false, 0: false} {
		files := directoryFiles{"snapshot.0.gz": all["snapshot.0.gz"], "log.1": logOf(transactions[:kept]...), "log.100000001": logOf(next)}
		_, err := Read(files.folder(), files.folder())
		if (err == nil) != isComplete || err != nil && !strings.Contains(err.Error(), "are missing") {
			t.Errorf("with %d transactions: %v", kept, err)
		}
	}
}

func TestGapsThatOtherFilesShow(t *testing.T) {
	sound := folders(t)["3.8.6"]
	for want, files := range map[string]directoryFiles{
		"transaction 0x5 follows 0x1":    {"snapshot.0": snapshotOf(nil), "log.1": logOf(creation(1)), "log.5": logOf()},
		"the logs lack transaction 0x3":  {"snapshot.0": snapshotOf(nil), "snapshot.3": nil, "log.1": logOf(creation(1), creation(1<<32|1))},
		"snapshot.1 has changes up to 0": {"snapshot.1": sound["snapshot.14"], "log.1": logOf(transactionsOf(sound)[:3]...)},
	} {
		if _, err := Read(files.folder(), files.folder()); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q", err, want)
		}
	}
}

func TestOfferListsTheEndOfACopyThatLags(t *testing.T) {
	const length = 5000
	var transactions [][]byte
	for zxid := range int64(length) {
		transactions = append(transactions, creation(zxid+1))
	}
	offerAt := func(end int) zookeeper.TakeoverOffer {
		return mustRead(t, directoryFiles{"snapshot.0": snapshotOf(nil), "log.1": logOf(transactions[:end]...)}).Offer()
	}
	newest := offerAt(length)
	for _, lag := range []int{1, 15, 333, 3001} {
		states := offerAt(length - lag).States
		if !slices.Contains(newest.States, states[len(states)-1]) || len(newest.States) > 4200 {
			t.Errorf("with a lag of %d, none of %d states is the end of the other copy", lag, len(newest.States))
		}
	}
}
