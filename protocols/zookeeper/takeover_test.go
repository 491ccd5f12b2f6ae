package zookeeper

import (
	"reflect"
	"slices"
	"testing"

	"quorumlab/protocols"
	"quorumlab/protocols/support/restore"
	"quorumlab/protocols/zookeeper/tree"
)

// noCopy is the offer of a server without a copy, in an ensemble that was formed with one.
var noCopy = TakeoverOffer{AwaitsCopy: true}

func copyAt(zxid int64) TakeoverOffer { return copyOf(zxid) }

// copyOf returns the offer of a copy that has the given number of transactions from each epoch, from 0 on.
func copyOf(lengths ...int64) TakeoverOffer {
	offer := TakeoverOffer{HasData: true}
	digest := uint64(1)
	for epoch, length := range lengths {
		for counter := range length + 1 {
			offer.Zxid = int64(epoch)<<32 | counter
			if counter > 0 {
				digest = 31*digest + uint64(offer.Zxid)
			}
			offer.States = append(offer.States, CopyState{Zxid: offer.Zxid, Digest: digest})
		}
	}
	return offer
}

// since returns the offer of the same copy if its logs begin at zxid.
func (o TakeoverOffer) since(zxid int64) TakeoverOffer {
	o.States = slices.DeleteFunc(slices.Clone(o.States), func(s CopyState) bool { return s.Zxid < zxid })
	return o
}

// without returns the same offer if it does not list the state at zxid.
func (o TakeoverOffer) without(zxid int64) TakeoverOffer {
	o.States = slices.DeleteFunc(slices.Clone(o.States), func(s CopyState) bool { return s.Zxid == zxid })
	return o
}

// newTakeoverFixture returns a fixture whose server is the voter 2 of three, beside the observer 4.
// Server 5 is gone for good.
func newTakeoverFixture(t *testing.T, own TakeoverOffer) *fixture {
	b := newFixture(t)
	b.server.Self, b.log.Led, b.server.Servers, b.server.Members, b.server.Options.Offer = 2, 2, idsOf("12345"), idsOf("123"), own
	b.server.Options.Specs = []ServerSpec{{ID: 1}, {ID: 2}, {ID: 3}, {ID: 4}}
	return b
}

func TestMostAdvancedCopyIsChosen(t *testing.T) {
	type offers = map[protocols.NodeID]TakeoverOffer
	for name, test := range map[string]struct {
		others   offers
		isChosen bool
	}{
		"ahead":                  {offers{1: copyAt(6), 3: copyAt(5), 4: {}}, true},
		"an observer is silent":  {offers{1: copyAt(6), 3: copyAt(5)}, false},
		"behind":                 {offers{1: copyAt(6), 3: copyAt(8), 4: {}}, false},
		"equal to a higher ID":   {offers{1: copyAt(6), 3: copyAt(7), 4: {}}, true},
		"equal to a lower ID":    {offers{1: copyAt(7), 3: copyAt(6), 4: {}}, false},
		"the only copy":          {offers{1: noCopy, 3: noCopy, 4: {}}, true},
		"it has come too late":   {offers{1: {}, 3: {}, 4: {}}, false},
		"too late for one voter": {offers{1: noCopy, 3: {}, 4: noCopy}, false},
		"most voters have it":    {offers{1: {}, 3: copyAt(7), 4: {}}, true},
		"an observer is ahead":   {offers{1: noCopy, 3: noCopy, 4: copyAt(8)}, false},
		"it has yet to say so":   {offers{1: noCopy, 3: noCopy}, false},
		"a voter is silent":      {offers{1: copyAt(6), 4: copyAt(6)}, false},
	} {
		b := newTakeoverFixture(t, copyAt(7))
		for id, offer := range test.others {
			b.step(protocols.Received{From: id, Message: offer})
		}
		b.tick()
		b.tick()
		notes := slices.DeleteFunc(b.notes, func(n protocols.Note) bool { return n.Kind != TakeoverChosen })
		if len(notes) > 1 || (len(notes) == 1) != test.isChosen || !reflect.DeepEqual(b.next(1), copyAt(7)) {
			t.Errorf("%s: the notes are %v", name, notes)
		}
	}
}

func TestChosenCopyYieldsToAnObserversNewerOne(t *testing.T) {
	b := newTakeoverFixture(t, copyAt(7))
	b.step(protocols.Received{From: 1, Message: copyAt(6)})
	b.step(protocols.Received{From: 3, Message: copyAt(6)})
	b.step(protocols.Received{From: 4, Message: noCopy}) // It has been started without its folder.
	b.tick()
	wasChosen := b.server.IsCopyChosen()
	b.step(protocols.Received{From: 4, Message: copyAt(8)})
	b.tick()
	if !wasChosen || b.server.IsCopyChosen() || !slices.Equal(b.server.AwaitedCopies, idsOf("4")) {
		t.Errorf("the copy is chosen: %t, and then %t", wasChosen, b.server.IsCopyChosen())
	}
}

func TestCopiesAreCompared(t *testing.T) {
	const second, refused = 1 << 32, 0
	sound, holed := copyOf(10, 3), copyOf(5, 3)
	for name, test := range map[string]struct {
		copies []TakeoverOffer
		want   protocols.NodeID
	}{
		"a hole":                             {[]TakeoverOffer{holed, sound, sound}, 2},
		"a hole in the last":                 {[]TakeoverOffer{sound, sound, holed}, 1},
		"offers without states":              {[]TakeoverOffer{sound, {HasData: true, Zxid: sound.Zxid}, {HasData: true, Zxid: sound.Zxid}}, refused},
		"a hole in a snapshot":               {[]TakeoverOffer{holed.since(second), sound, sound}, 2},
		"a lost epoch":                       {[]TakeoverOffer{copyOf(0, 3), sound, copyOf(10, 1)}, 2},
		"the same hole twice":                {[]TakeoverOffer{holed, holed, sound}, refused},
		"the newest has a hole":              {[]TakeoverOffer{copyOf(5, 4).since(second), sound, sound}, refused},
		"the newest skips what most have":    {[]TakeoverOffer{holed, copyOf(10), copyOf(10)}, refused},
		"one against one":                    {[]TakeoverOffer{holed.since(second), sound, noCopy}, refused},
		"the third ends before the hole":     {[]TakeoverOffer{holed, sound, copyOf(3)}, refused},
		"and before the sound one's logs":    {[]TakeoverOffer{holed, sound.since(second), copyOf(3)}, refused},
		"nothing confirms the newest":        {[]TakeoverOffer{sound.since(second + 2), copyOf(10, 1), copyOf(9)}, refused},
		"the end of most is not compared":    {[]TakeoverOffer{copyOf(40).without(9), copyOf(9), copyOf(9)}, refused},
		"a follower was down for long":       {[]TakeoverOffer{copyOf(2), sound.since(second), sound.since(second)}, 2},
		"a deposed leader has more":          {[]TakeoverOffer{copyOf(15), copyOf(10), sound}, 3},
		"a snapshot is named after an epoch": {[]TakeoverOffer{copyOf(10), copyOf(10), copyOf(10, 0).since(second)}, 3},
	} {
		for self := protocols.NodeID(1); self <= 3; self++ {
			b := newTakeoverFixture(t, test.copies[self-1])
			b.server.Self, b.log.Led = self, self
			for i, offer := range append(test.copies, TakeoverOffer{}) {
				b.step(protocols.Received{From: protocols.NodeID(i + 1), Message: offer})
			}
			b.tick()
			var want protocols.NoteKind
			if test.want == self {
				want = TakeoverChosen
			} else if test.want == refused && test.copies[self-1].HasData {
				want = TakeoverRefused
			} else if test.copies[self-1].HasData {
				want = TakeoverAwaited
			}
			if got := b.server.CopyDecision; got != want || !b.server.awaitsTakeover() {
				t.Errorf("%s: server %d decides %q, want %q; %s", name, self, got, want, b.server.describeDifferences())
			}
		}
	}
}

func TestLoneCopyIsChosenWithAWarning(t *testing.T) {
	for _, others := range []TakeoverOffer{noCopy, copyAt(7)} {
		b := newTakeoverFixture(t, copyAt(8))
		b.step(protocols.Received{From: 1, Message: others})
		b.step(protocols.Received{From: 3, Message: others})
		b.step(protocols.Received{From: 4, Message: others})
		b.tick()
		at := slices.IndexFunc(b.notes, func(n protocols.Note) bool { return n.Kind == TakeoverChosen })
		if at < 0 || (b.notes[at].Text == "") != others.HasData {
			t.Errorf("the others have copies: %t; the notes are %v", others.HasData, b.notes)
		}
	}
}

// In a migration to new machines, only the observers have copies.
func TestCopiesOfObserversConfirmEachOther(t *testing.T) {
	for want, other := range map[protocols.NoteKind]TakeoverOffer{TakeoverChosen: copyOf(10, 2), TakeoverRefused: copyOf(5, 3)} {
		b := newTakeoverFixture(t, copyOf(10, 3))
		b.server.Members = idsOf("13")
		b.step(protocols.Received{From: 1, Message: noCopy})
		b.step(protocols.Received{From: 3, Message: noCopy})
		b.step(protocols.Received{From: 4, Message: other})
		b.tick()
		if got := b.server.CopyDecision; got != want {
			t.Errorf("the decision is %q, want %q; %s", got, want, b.server.describeDifferences())
		}
	}
}

func TestCopyOfOneVoterDoesNotOutvoteThoseOfObservers(t *testing.T) {
	sound := copyOf(10, 3).since(1 << 32)
	b := newTakeoverFixture(t, copyOf(5, 3))
	b.step(protocols.Received{From: 1, Message: noCopy})
	b.step(protocols.Received{From: 3, Message: noCopy})
	b.step(protocols.Received{From: 4, Message: sound})
	b.step(protocols.Received{From: 5, Message: sound})
	b.tick()
	if chosen := b.server.chooseCopy(); chosen != 4 {
		t.Errorf("the copy of server %d is chosen; %s", chosen, b.server.describeDifferences())
	}
}

// Clients may delete all znodes, and the tree then looks like a new one.
func TestTakeoverDoesNotResumeInAnEmptiedTree(t *testing.T) {
	for _, own := range []TakeoverOffer{noCopy, copyAt(7)} {
		b := newTakeoverFixture(t, own)
		b.step(protocols.Received{From: 4, Message: copyAt(7)})
		unused := b.server.tree().Snapshot()
		b.server.tree().Put("/a", "1")
		b.tick()
		b.server.tree().Restore(unused)
		b.tick()
		if b.connect(9, "secret").Session == 0 {
			t.Errorf("the server has a copy: %t; a client is refused", own.HasData)
		}
	}
}

func TestCopyDoesNotOverwriteWhatClientsHaveDoneToAnEmptyTree(t *testing.T) {
	b := newTakeoverFixture(t, copyAt(7))
	used := newFixture(t)
	used.connect(9, "secret")
	used.call(9, tree.Operation{Op: tree.SetData, Path: "/", Data: "written", Version: -1}, false)
	used.commit()
	b.server.tree().Restore(used.server.tree().Snapshot())
	b.server.tree().Budget = 1000
	for _, id := range idsOf("134") {
		b.step(protocols.Received{From: id, Message: noCopy})
	}
	b.tick()
	if b.server.CopyDecision != "" || !slices.ContainsFunc(b.notes, func(n protocols.Note) bool { return n.Kind == TakeoverMissed }) {
		t.Errorf("the notes are %v", b.notes)
	}
	// The write may also come between the choice and the load.
	takeover := restore.Part{ID: "zookeeper-7", Zxid: 7, Number: 1}
	for i, load := range []restore.Part{takeover, {ID: "an operator's", Number: 1}} {
		if status := b.log.Replica.Apply(load).(restore.Result); status.Refusal != restore.InUse {
			t.Errorf("load %d has the result %+v", i, status)
		}
	}
}

func TestOfferSurvivesAsParameters(t *testing.T) {
	want := copyOf(20, 3)
	if got, ok := parseCopyStates(want.Parameters()["copyStates"]); !ok || !slices.Equal(got, want.States) {
		t.Errorf("%v, want %v", got, want.States)
	}
	if got, ok := parseCopyStates("1:2 3"); ok {
		t.Errorf("a state without a digest gives %v", got)
	}
}

func TestServerWithoutDataWaitsForTheTakeover(t *testing.T) {
	b := newTakeoverFixture(t, noCopy)
	b.step(protocols.Received{From: 1, Message: copyAt(7)})
	if answer := b.next(1); !reflect.DeepEqual(answer, noCopy) {
		t.Errorf("the answer is %+v", answer)
	}
	b.step(protocols.Received{From: 9, Message: ConnectRequest{Secret: "early"}})
	if _, isRefused := b.next(9).(CloseConnection); !isRefused {
		t.Error("a client would see an empty tree")
	}
	if role := b.server.Status().Role; role != "" {
		t.Errorf("a server that refuses clients reports the role %s", role)
	}
	b.log.Replica.Apply(restore.Part{ID: "b", Number: 1, IsLast: true})
	b.tick()
	if b.connect(9, "late").Session == 0 {
		t.Error("a client is refused after the takeover")
	}
}

// A server may join with the files of a ZooKeeper that was replaced long ago.
func TestEnsembleInUseIgnoresOffers(t *testing.T) {
	b := newTakeoverFixture(t, noCopy)
	b.server.tree().Put("/a", "1")
	b.step(protocols.Received{From: 1, Message: copyAt(7)})
	if len(b.got[1]) > 0 || b.connect(9, "secret").Session == 0 {
		t.Errorf("the offer has had an effect: %v", b.got)
	}
}

func TestEmptyEnsembleKeepsServingBesideALateCopy(t *testing.T) {
	b := newTakeoverFixture(t, TakeoverOffer{})
	b.step(protocols.Received{From: 1, Message: copyAt(7)})
	if answer := b.next(1).(TakeoverOffer); answer.wantsTakeover() || b.connect(9, "secret").Session == 0 {
		t.Errorf("the answer is %+v, or a client is refused", answer)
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

// A server that denied having a copy would let another load an older one.
func TestCopyStillCountsAfterAWithdrawnRestore(t *testing.T) {
	b := newTakeoverFixture(t, copyAt(7))
	for _, command := range []protocols.Command{restore.Part{ID: "b", Number: 1}, tree.Withdraw{}} {
		b.log.Replica.Apply(command)
		b.passTicks(2)
	}
	if offer := b.server.Offers[2]; offer.Zxid != 7 {
		t.Errorf("the server offers %+v", offer)
	}
}
