package admin_test

import (
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"quorumlab/network/internal/virtualtime"
	"quorumlab/network/server/internal/admin"
	"quorumlab/network/tcp"
	"quorumlab/protocols"
	"quorumlab/protocols/kv"
)

func membersNote(slot uint64, members ...protocols.NodeID) protocols.Note {
	return protocols.Note{Kind: protocols.MembershipChanged, Slot: slot, Term: 99, Value: protocols.Reconfigure{Members: members}}
}

func TestStatusFollowsTheNodesNotes(t *testing.T) {
	withFixture(t, admin.JournalStore, func(f *fixture) {
		for _, step := range []struct {
			note protocols.Note
			want string
		}{
			{protocols.Note{Kind: protocols.Role, Text: "leading", Term: 1}, `"role":"leading","leading":false,"epoch":1,`},
			{protocols.Note{Kind: protocols.Leading, Term: 1}, `"leading":true,"epoch":1,`},
			{membersNote(1, 1, 2), `"leading":true,"epoch":1,"members":[1,2]`},
			{protocols.Note{Kind: protocols.Role, Text: "looking"}, `"role":"looking","leading":false,"epoch":1,`},
			{protocols.Note{Kind: protocols.Synchronized, Term: 2}, `"epoch":2,`},
			{protocols.Note{Kind: protocols.Promised, Term: 3}, `"epoch":3,`},
			{protocols.Note{Kind: protocols.LeaseExpired, Term: 7}, `"epoch":7,`},
		} {
			f.emit(step.note)
			f.send("GET /v1/status", "").want(200, step.want)
		}
		f.wantMetric("elections_total", 4)
		f.send("POST /mark", "").want(200, `"members":[1,2]`)
	})
}

func TestReplayedMembershipChangesAreNotCounted(t *testing.T) {
	config := admin.Config{ReportedFile: filepath.Join(t.TempDir(), "reported")}
	for _, count := range []int{2, 0} {
		synctest.Test(t, func(t *testing.T) {
			f := newFixture(t, config, nil)
			f.SetInitialMembers([]protocols.NodeID{1})
			f.emit(membersNote(1, 1), membersNote(2, 1, 2), membersNote(3, 1, 2, 3))
			f.wantMetric("member_changes_total", count)
			f.wantMetric("quorumlab_members", 3)
		})
	}
}

func TestTransferWaitsForTheSuccessor(t *testing.T) {
	withFixture(t, admin.JournalStore, func(f *fixture) {
		transfer := func(want time.Duration) {
			f.t.Helper()
			start := time.Now()
			if f.TransferLeadership(); time.Since(start) != want {
				f.t.Errorf("the transfer took %v, want %v", time.Since(start), want)
			}
		}
		transfer(0)
		f.wantRequests(0)
		f.emit(protocols.Note{Kind: protocols.Leading, Term: 1})
		f.play(protocols.NoQuorum, apply)
		transfer(0)
		transfer(time.Second)
		f.node.onRequest = func(r protocols.Requested, out *protocols.Effects) {
			out.Note(protocols.Note{Kind: protocols.Role, Term: 2})
			f.followScript(r, out)
		}
		transfer(0)
	})
}

func TestOnlyTheLeaderComparesReplicasAndOutlastsFailures(t *testing.T) {
	withFixture(t, admin.JournalStore, func(f *fixture) {
		go f.CompareReplicas(f.t.Context(), time.Minute)
		f.play(ignore, protocols.NoQuorum, apply)
		virtualtime.Sleep(90 * time.Second)
		f.wantRequests(0)
		f.emit(protocols.Note{Kind: protocols.Leading})
		virtualtime.Sleep(5 * time.Minute)
		f.wantRequests(5)
		f.wantMetric("digest_mismatches_count", 0)
	})
}

func TestDigestsAreOfTheDataAtTheLastTwoMarks(t *testing.T) {
	withFixture(t, admin.JournalStore, func(f *fixture) {
		step := func(commands ...kv.Command) {
			for _, command := range commands {
				f.node.StateMachine().Apply(command)
			}
			f.emit()
		}
		digest := func(mark string) string {
			body := f.send("GET /digest?mark="+mark, "").want(200, "sha256").Body.String()
			return body[len(body)-64:]
		}
		step(kv.Command{Op: kv.Put, Key: "a", Value: "bc"}, kv.Command{Op: kv.Mark, Value: "1"})
		step(kv.Command{Op: kv.Mark, Value: "2 missed=0"}, kv.Command{Op: kv.Delete, Key: "a"})
		if digest("1") != digest("2") {
			f.t.Error("a write after the mark has changed its digest")
		}
		f.wantMetric("digest_mismatches_count", 0)
		step(kv.Command{Op: kv.Put, Key: "ab", Value: "c"}, kv.Command{Op: kv.Mark, Value: "3 2=0"})
		if digest("2") == digest("3") {
			f.t.Error("the digest ignores where a key ends")
		}
		step(kv.Command{Op: kv.Put, Key: "ab", Value: "d"}, kv.Command{Op: kv.Mark, Value: "4"})
		if digest("3") == digest("4") {
			f.t.Error("the digest ignores values")
		}
		step(kv.Command{Op: kv.Delete, Key: "ab"}, kv.Command{Op: kv.Put, Key: "ac", Value: "d"}, kv.Command{Op: kv.Mark, Value: "5"})
		if digest("4") == digest("5") {
			f.t.Error("the digest ignores keys")
		}
		f.wantMetric("digest_mismatches_count", 1)
		f.send("GET /digest?mark=3", "").want(410)
	})
}

// A restarted node numbers its writes from 1 again, and never completes those from before.
func TestEachDurableWriteIsTimedOnce(t *testing.T) {
	withFixture(t, admin.OpaqueStore, func(f *fixture) {
		for incarnation := range 2 {
			f.emit(protocols.Persist{Mark: 1}, protocols.Persist{Mark: 2}, protocols.Persist{Mark: 3})
			virtualtime.Sleep(time.Second)
			for range 2 {
				f.Observe(tcp.Step{Event: protocols.Persisted{Mark: 2}})
				f.wantMetric("persist_seconds_sum", 2+2*incarnation)
			}
			f.driver.Close()
			f.startDriver()
		}
	})
}

func TestTransferIsDoneOnlyIfTheSuccessorLeads(t *testing.T) {
	withFixture(t, admin.JournalStore, func(f *fixture) {
		f.inLoop(func() { f.node.leader = 3 })
		f.send("PUT /leader", `{"leader":2}`).want(504, unknown)
		f.send("PUT /leader", `{"leader":3}`).want(200).after(0)
	})
}
