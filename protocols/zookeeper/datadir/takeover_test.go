package datadir

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"quorumlab/protocols/support/restore"
	"quorumlab/protocols/zookeeper/tree"
)

// takeoverTime is in 2027.
const takeoverTime = 1.8e18

// takeOver returns a tree that has executed the commands of d.Takeover.
func takeOver(t testing.TB, d *Data) *tree.Tree {
	t.Helper()
	parts, err := d.Takeover(takeoverTime)
	if err != nil {
		t.Fatal(err)
	}
	loaded := tree.New()
	for part := range parts {
		if status := loaded.Apply(part).(restore.Result); status.Refusal != "" {
			t.Fatal(status)
		}
	}
	return loaded
}

func TestTakeoverKeepsSessionsAndEphemerals(t *testing.T) {
	for version, all := range folders(t) {
		d, err := Read(all.folder(), all.folder())
		if err != nil {
			t.Fatal(err)
		}
		for i := range 3 { // The ephemeral znodes then come in another part than their sessions.
			d.add(fmt.Sprint("/a", i), &znode{acl: newAccessList(nil), Data: strings.Repeat("x", partBytes)})
		}
		loaded := takeOver(t, d)
		if loaded.Restoring.Parts < 3 {
			t.Fatalf("%s: %d parts", version, loaded.Restoring.Parts)
		}
		if !loaded.Restoring.IsDone || loaded.Zxid <= d.Zxid || len(loaded.Sessions) != 2 || loaded.EphemeralCount() == 0 {
			t.Errorf("%s: %+v with %d sessions and %d ephemeral znodes", version, loaded.Restoring, len(loaded.Sessions), loaded.EphemeralCount())
		}
		if loaded.EndSessions(); loaded.Nodes.Count != loadTree(t, d).Nodes.Count {
			t.Errorf("%s: the ephemeral znodes have outlived their sessions", version)
		}
		clear(d.Sessions) // Takeover then ends the sessions as Load does.
		if got, want := contentOf(takeOver(t, d)), contentOf(loadTree(t, d)); !slices.Equal(got[1:], want[1:]) {
			t.Errorf("%s: the takeover gives %.2000q, and the import %.2000q", version, got, want)
		}
	}
}

// contentOf returns the numbers of a tree, and then its sessions and znodes.
func contentOf(t *tree.Tree) (content []string) {
	snapshot := t.BaseSnapshot()
	for key, value := range snapshot.Entries() {
		content = append(content, key+"="+value)
	}
	return content
}

// ZooKeeper 3.9.5 gave this session and password to a client.
func TestPassword(t *testing.T) {
	if got := fmt.Sprintf("%x", tree.DerivedPassword(0x20001d311210000)); got != "e5d9c0fb0eb691b6cbe3834607a89623" {
		t.Errorf("the password is %s", got)
	}
}

// A session's ID begins with its server's, and goes on with the time since that machine was started.
func TestSessionThatLooksLikeATTLOwnsItsZnodes(t *testing.T) {
	for _, session := range []int64{containerOwner | 1<<16, ttlOwner | 1<<16} {
		nodes := slices.Concat(snapshotNode("", -1, 0), snapshotNode("/lock", -1, session))
		listed := appendInts(appendNumbers(appendInts([]byte("ZKSN"), 2, 0, 0, 1), session), 30_000, 0)
		create := appendInts(appendNumbers(appendInts(appendNumbers(nil, session), 1), 1, 0), int32(tree.Create))
		create = appendInts(append(appendInts(appendBuffer(create, []byte("/lock")), 0, 0), 1), 1)
		for name, files := range map[string]directoryFiles{
			"before": {"snapshot.0": sealSnapshot(slices.Concat(listed, nodes)), "log.1": logOf(creation(1))},
			"during": {"snapshot.0": snapshotOf(nil, snapshotNode("/lock", -1, session)), "log.1": logOf(create)},
		} {
			d := mustRead(t, files)
			if z := d.nodes["/lock"]; z.Session != session || z.TTL != 0 || len(d.ephemerals[session]) != 1 {
				t.Errorf("session %#x began %s the snapshot: the owner is %#x, and the TTL %d", session, name, z.Session, z.TTL)
			}
		}
	}
}

// A snapshot lacks the ACLs that were created while it was written.
func TestOnlyZnodesThatAreKeptNeedTheirACLs(t *testing.T) {
	d := mustRead(t, directoryFiles{"snapshot.0": snapshotOf(nil, snapshotNode("/e", 7, 5)), "log.1": nil})
	takeOver(t, d)
	d.openSession(5, 4000)
	loadTree(t, d)
	if _, err := d.Takeover(takeoverTime); err == nil {
		t.Error("a znode has been taken over without its ACL")
	}
}
