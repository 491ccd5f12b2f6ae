package tree

import (
	"encoding/binary"
	"iter"
	"strings"

	"quorumlab/protocols/internal/ordered"
	"quorumlab/protocols/support/pages"
	"quorumlab/protocols/support/restore"
)

// TakeoverBackup is the format of restore.Head.ID for the data of Apache ZooKeeper. Its argument is the last
// zxid of that data.
const TakeoverBackup = takeoverPrefix + "%x"

const takeoverPrefix = "zookeeper-"

func isTakeover(id string) bool { return strings.HasPrefix(id, takeoverPrefix) }

// CanTakeOver is like CanLoad, but requires that SumChanges shows no write, not even to the ACL of the root.
func (t *Tree) CanTakeOver() bool {
	if t.LoadStatus.InProgress() {
		return isTakeover(t.LoadStatus.Backup)
	}
	_, isRestored := t.Restored()
	return !isRestored && t.Nodes.Count == builtinCount && SumChanges(t.Znodes()) == 0
}

// entryBytes is about the size of a session, or of a znode's numbers.
const entryBytes = 40

// Parts counts the quotas, and returns the commands that take the draft over, which must not be changed afterwards. They have
// about partBytes each. Where a part ends does not depend on the znodes' numbers, so a takeover may be continued from a
// draft that differs in those.
func (d Draft) Parts(head restore.Head, partBytes int) iter.Seq[restore.Part] {
	t := d.tree
	t.CountQuotas()
	return func(yield func(restore.Part) bool) {
		part, bytes := restore.Part{Head: head, Number: 1}, 0
		var entries []byte
		add := func(key, value string, size int) bool {
			if bytes >= partBytes {
				if part.Entries = string(entries); !yield(part) {
					return false
				}
				part.Number++
				entries, bytes = entries[:0], 0
			}
			entries = restore.AppendEntry(entries, key, value)
			bytes += entryBytes + size
			return true
		}
		for key, packed := range t.Nodes.All() {
			if !add(key, packed, len(key)+len(packed)-numbersBytes(packed)) {
				return
			}
		}
		for _, id := range ordered.Keys(t.Sessions) {
			key := binary.BigEndian.AppendUint64([]byte(sessionPrefix), uint64(id))
			value := append(binary.AppendUvarint(nil, uint64(t.Sessions[id].Timeout)), t.Sessions[id].Password...)
			if !add(string(key), string(value), 0) {
				return
			}
		}
		part.Entries, part.IsLast = string(entries), true
		yield(part)
	}
}

// sessionPrefix begins the key of a staged session, which sorts after that of any znode.
const sessionPrefix = "\xff"

func isSessionKey(key string) bool {
	return len(key) == len(sessionPrefix)+8 && strings.HasPrefix(key, sessionPrefix)
}

// extractSessions opens the sessions that were staged among the znodes.
func (t *Tree) extractSessions() {
	var keys []string
	for key, value := range t.Nodes.From(sessionPrefix) {
		if isSessionKey(key) {
			scanner := pages.Scanner{Rest: value}
			timeout := int32(scanner.Number())
			id := int64(binary.BigEndian.Uint64([]byte(key[len(sessionPrefix):])))
			t.addSession(LoadedSession{ID: id, Password: strings.Clone(scanner.Rest), Timeout: timeout})
			keys = append(keys, key)
		}
	}
	t.Nodes.RemoveSorted(keys)
}
