package zookeeper

import (
	"slices"
	"testing"

	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper/tree"
)

func copyAt(zxid int64) TakeoverOffer { return TakeoverOffer{HasData: true, Zxid: zxid} }

// newTakeoverFixture returns a fixture whose server is the voter 2 of three, beside the observer 4.
func newTakeoverFixture(t *testing.T, own TakeoverOffer) *fixture {
	b := newFixture(t)
	b.server.Self, b.log.Led, b.server.Servers, b.server.Members, b.server.Options.Offer = 2, 2, idsOf("1234"), idsOf("123"), own
	return b
}

func TestMostAdvancedCopyIsChosen(t *testing.T) {
	type offers = map[protocols.NodeID]TakeoverOffer
	for name, test := range map[string]struct {
		others   offers
		isChosen bool
	}{
		"ahead":                {offers{1: copyAt(6), 3: copyAt(5)}, true},
		"behind":               {offers{1: copyAt(6), 3: copyAt(8)}, false},
		"equal to a higher ID": {offers{1: copyAt(6), 3: copyAt(7)}, true},
		"equal to a lower ID":  {offers{1: copyAt(7), 3: copyAt(6)}, false},
		"the only copy":        {offers{1: {}, 3: {}}, true},
		"an observer is ahead": {offers{1: {}, 3: {}, 4: copyAt(8)}, false},
		"a voter is silent":    {offers{1: copyAt(6), 4: copyAt(6)}, false},
	} {
		b := newTakeoverFixture(t, copyAt(7))
		for id, offer := range test.others {
			b.step(protocols.Received{From: id, Message: offer})
		}
		b.tick()
		b.tick()
		notes := slices.DeleteFunc(b.notes, func(n protocols.Note) bool { return n.Kind != TakeoverChosen })
		if len(notes) > 1 || (len(notes) == 1) != test.isChosen || b.next(1) != copyAt(7) {
			t.Errorf("%s: the notes are %v", name, notes)
		}
	}
}

func TestServerWithoutDataWaitsForTheTakeover(t *testing.T) {
	b := newTakeoverFixture(t, TakeoverOffer{})
	b.step(protocols.Received{From: 1, Message: copyAt(7)})
	if answer := b.next(1); answer != (TakeoverOffer{}) {
		t.Errorf("the answer is %+v", answer)
	}
	b.step(protocols.Received{From: 9, Message: ConnectRequest{Secret: "early"}})
	if _, isRefused := b.next(9).(CloseConnection); !isRefused {
		t.Error("a client would see an empty tree")
	}
	if role := b.server.Status().Role; role != "" {
		t.Errorf("a server that refuses clients reports the role %s", role)
	}
	b.log.Replica.Apply(tree.Load{Backup: "b", Part: 1, Last: true})
	b.tick()
	if b.connect(9, "late").Session == 0 {
		t.Error("a client is refused after the takeover")
	}
}

// A server may join with the files of a ZooKeeper that was replaced long ago.
func TestEnsembleInUseIgnoresOffers(t *testing.T) {
	b := newTakeoverFixture(t, TakeoverOffer{})
	b.server.tree().Put("/a", "1")
	b.step(protocols.Received{From: 1, Message: copyAt(7)})
	if len(b.got[1]) > 0 || b.connect(9, "secret").Session == 0 {
		t.Errorf("the offer has had an effect: %v", b.got)
	}
}

func TestCopyThatComesTooLateIsReported(t *testing.T) {
	for backup, isMissed := range map[string]bool{"zookeeper-6": true, "zookeeper-7": false, "zookeeper-8": false, "a backup": true} {
		b := newTakeoverFixture(t, copyAt(7))
		b.log.Replica.Apply(tree.Load{Backup: backup, Part: 1, Last: true})
		b.tick()
		if slices.ContainsFunc(b.notes, func(n protocols.Note) bool { return n.Kind == TakeoverMissed }) != isMissed {
			t.Errorf("after %s, the notes are %v", backup, b.notes)
		}
	}
}
