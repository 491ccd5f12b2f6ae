package resource_test

import (
	"strconv"
	"testing"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/kv"
	"quorumlab/sim"
)

// TestSessionsAreBounded lets more clients add 1 than a participant has sessions for. No request is
// executed twice, even after its session has expired.
func TestSessionsAreBounded(t *testing.T) {
	const clients = 10 * kv.SessionLimit
	s := newStore(t, map[string]string{"a": "0"})
	count := uint64(0)
	ask := func(client protocols.ClientID, number uint64) resource.ExecResult {
		count++
		r := request(count, client, alone, add("a", "1"))
		r.RequestNumber = number
		outcome := s.Execute(r)
		if outcome.Vote == resource.Yes {
			s.Resolve(r.Transaction, resource.Commit)
		}
		return outcome
	}
	for client := protocols.ClientID(1); client <= clients; client++ {
		if outcome := ask(client, 2); outcome.Vote != resource.Yes {
			t.Fatalf("client %d: %+v", client, outcome)
		}
		if len(s.Sessions) > kv.SessionLimit || len(s.ExpiredSessions) > kv.EndedPerSession*kv.SessionLimit {
			t.Fatalf("%d sessions and %d ended ones are kept", len(s.Sessions), len(s.ExpiredSessions))
		}
	}
	var disk sim.Disk
	disk.Pending = []protocols.Persist{{Mark: 1, Writes: []protocols.Write{protocols.SaveSnapshot{Snapshot: s.Snapshot(0, 0, nil)}}}}
	disk.StartSync()
	disk.CompleteSync()
	s = newStore(t, nil)
	if _, err := s.Recover(disk.Image()); err != nil {
		t.Fatal(err)
	}
	for _, test := range []struct {
		client protocols.ClientID
		number uint64
		want   resource.ExecResult
	}{
		{clients, 2, resource.ExecResult{Vote: resource.No, Duplicate: true}},
		{clients, 1, resource.ExecResult{Vote: resource.No, Superseded: true}},
		{clients - 2000, 2, resource.ExecResult{Vote: resource.No, Refusal: protocols.SessionExpired}},
		{clients - 2000, 1, resource.ExecResult{Vote: resource.No, Superseded: true}},
		{1, 2, resource.ExecResult{Vote: resource.No, Refusal: protocols.SessionExpired}},
		{clients - 2000, 3, resource.ExecResult{Vote: resource.Yes}},
		{clients - 2000, 3, resource.ExecResult{Vote: resource.No, Duplicate: true}},
	} {
		got := ask(test.client, test.number)
		got.Results = nil
		if got.Vote != test.want.Vote || got.Refusal != test.want.Refusal || got.Duplicate != test.want.Duplicate || got.Superseded != test.want.Superseded {
			t.Errorf("request %d of client %d: %+v, want %+v", test.number, test.client, got, test.want)
		}
	}
	if got, want := s.Committed.Values["a"], strconv.Itoa(clients+1); got != want {
		t.Errorf("a is %s, want %s", got, want)
	}
}

// A participant must not open a session for a client that it has forgotten, because an old request
// of that client could then pass for a new one.
func TestForgottenClientGetsNoSession(t *testing.T) {
	s := newStore(t, map[string]string{"a": "0"})
	s.MaxForgottenClient = 5
	r := request(1, 5, alone, add("a", "1"))
	for range 2 {
		outcome := s.Execute(r)
		if outcome.Vote != resource.No || outcome.Refusal != protocols.SessionExpired {
			t.Fatalf("%+v", outcome)
		}
		s.ApplyOnePhase(resource.RefuseOnePhase(&r, outcome.Refusal))
	}
	if len(s.Sessions) != 0 {
		t.Errorf("%+v", s.Sessions)
	}
}

// commitAs commits a write with the given request number, whose coordinator's clock shows startTime.
func commitAs(s *resource.Store, client protocols.ClientID, number uint64, startTime time.Duration) {
	s.ApplyOnePhase(resource.OnePhase{Branch: resource.Branch{
		Transaction: resource.NewID(2, uint64(client)), Client: client, RequestNumber: number, StartTime: startTime, Exclusive: []string{"a"},
	}})
}

func TestSessionsExpireInOrderOfUseWhateverTheClocks(t *testing.T) {
	before := newStore(t, nil)
	for client := range protocols.ClientID(kv.SessionLimit) {
		commitAs(&before, client+1, 1, time.Hour)
	}
	s := newStore(t, nil)
	if _, err := s.Recover(protocols.Disk{Snapshot: before.Snapshot(0, 0, nil)}); err != nil {
		t.Fatal(err)
	}
	commitAs(&s, 1, 2, time.Second)
	commitAs(&s, kv.SessionLimit+1, 1, time.Hour)
	if s.Sessions[1].RequestNumber != 2 || s.Sessions[2].RequestNumber != 0 {
		t.Errorf("the newest session is %+v, and the oldest %+v", s.Sessions[1], s.Sessions[2])
	}
}

// A transaction in doubt may commit after a later request of its client, even after that one's session has expired.
func TestLateCommitDoesNotTurnASessionBack(t *testing.T) {
	s := newStore(t, nil)
	s.ExpiredSessions = []kv.EndedSession{{Client: 1, Request: 2}}
	for _, latest := range []uint64{2, 3} {
		commitAs(&s, 1, 1, 0)
		retry := request(latest, 1, alone, put("a", "1"))
		if _, isKnown := s.CheckDuplicate(&retry); !isKnown {
			t.Errorf("request %d would be executed again", latest)
		}
		commitAs(&s, 1, 3, 0)
	}
	if len(s.ExpiredSessions) > 0 {
		t.Errorf("an open session counts as expired: %v", s.ExpiredSessions)
	}
}
