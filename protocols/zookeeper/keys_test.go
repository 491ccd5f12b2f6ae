package zookeeper

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/zookeeper/tree"
)

// TestKeysInZnodes checks that commands on znodes give the same results as on a kv.KV, however
// their keys are nested, and that a single client never has a conflict.
func TestKeysInZnodes(t *testing.T) {
	all := []string{"a", "a/b", "a/b/c", "a/d", "e"}
	command := rapid.Custom(func(t *rapid.T) kv.Command {
		return kv.Command{
			Op:    rapid.SampledFrom([]kv.Op{kv.Get, kv.Put, kv.CAS, kv.Delete, kv.Add, kv.Append}).Draw(t, "op"),
			Key:   rapid.SampledFrom(all).Draw(t, "key"),
			Value: rapid.SampledFrom([]string{"1", "2"}).Draw(t, "value"), Expect: "1", Absent: rapid.Bool().Draw(t, "absent"),
		}
	})
	rapid.Check(t, func(t *rapid.T) {
		znodes, number := tree.New(), uint64(0)
		apply := func(o tree.Operation, session, attachment uint64) tree.Result {
			number++
			entry := tree.Entry{Session: int64(session), Attachment: attachment, Number: number, Operation: o}
			return znodes.Apply(tree.Batch{Time: znodes.Time + 1, Entries: []tree.Entry{entry}}).(tree.Outcomes)[0].Result
		}
		own := apply(tree.Operation{Op: tree.CreateSession, Secret: "secret", Timeout: 9000}, 0, 0)
		number = 0 // those of a session begin with 1
		values := func() *kv.KV {
			kv := kv.NewKV()
			for _, key := range all {
				if r := znodes.Read(own.Session, tree.Operation{Op: tree.GetData, Path: keyPath(key)}); r.Code == tree.OK {
					kv.Values[key] = r.Data
				}
			}
			return kv
		}
		for range rapid.IntRange(1, 12).Draw(t, "commands") {
			var asked protocols.Command = command.Draw(t, "command")
			if rapid.Bool().Draw(t, "several") {
				asked = kv.Transaction{Commands: rapid.SliceOfN(command, 1, 4).Draw(t, "transaction")}
			}
			want := values()
			result := want.Apply(asked)
			write, got, changes := WriteOperation(asked, znodes.Read(own.Session, ReadOperation(asked)).Parts)
			if !reflect.DeepEqual(got, result) {
				t.Fatalf("%+v came to %+v, not %+v", asked, got, result)
			}
			if _, one := asked.(kv.Command); one && !changes {
				continue // it is one read, which nobody has to confirm
			}
			before := values()
			done := apply(write, uint64(own.Session), own.Attachment)
			now := values()
			if done.Failed() {
				if !slices.ContainsFunc(done.Parts, func(part tree.Result) bool { return part.Code == tree.NotEmpty }) {
					t.Fatalf("%+v: %+v came to %+v", asked, write.Parts, done.Parts)
				}
				continue // a key that others are below is not deleted
			}
			if !changes && !reflect.DeepEqual(now, before) {
				t.Fatalf("%+v has changed something", asked)
			}
			for _, key := range all { // what is above a key is there, too
				below := slices.ContainsFunc(all, func(other string) bool { _, is := want.Values[other]; return is && strings.HasPrefix(other, key+"/") })
				if _, is := want.Values[key]; !is && below {
					want.Values[key] = ""
				}
			}
			if !reflect.DeepEqual(now, want) {
				t.Fatalf("after %+v there is %v, not %v", asked, now.Values, want.Values)
			}
		}
	})
}

// TestRecreatedKeyIsConflict checks that a write fails if its key was deleted and recreated since
// the read, although the znode has its old version.
func TestRecreatedKeyIsConflict(t *testing.T) {
	b := newFixture(t)
	session := b.connect(7, "secret").Session
	prepare := func(c kv.Command) tree.Operation {
		write, _, _ := WriteOperation(c, b.log.Replica.Read(session, ReadOperation(c)).Parts)
		return write
	}
	do := func(write tree.Operation) tree.Result {
		b.call(7, write, false)
		b.commit()
		return b.next(7).(Response).Result
	}
	do(prepare(kv.Command{Op: kv.Put, Key: "x", Value: "old"}))
	late := prepare(kv.Command{Op: kv.CAS, Key: "x", Expect: "old", Value: "late"})
	do(prepare(kv.Command{Op: kv.Delete, Key: "x"}))
	do(prepare(kv.Command{Op: kv.Put, Key: "x", Value: "new"}))
	if got := do(late); !slices.ContainsFunc(got.Parts, func(part tree.Result) bool { return IsConflict(part.Code) }) {
		t.Errorf("the late write came to %+v", got)
	}
}
