package main

import (
	"hash/crc32"
	"maps"
	"slices"
)

// kafka solves the challenges 5a to 5c. Each key has one owner, which keeps its log and its
// committed offset in memory. Other nodes forward requests to the owner, so a send takes at most
// two messages and no compare-and-swap. The challenges have no faults, so nothing is replicated.
type kafka struct {
	*node
	// logs holds the messages of each key that this node owns. An offset is an index.
	logs map[string][]int
	// committed holds the highest committed offset of each key that this node owns.
	committed map[string]int
}

// pollMax is the largest number of messages that a poll returns for one key.
const pollMax = 16

func newKafka(n *node) *kafka {
	return &kafka{node: n, logs: map[string][]int{}, committed: map[string]int{}}
}

func (k *kafka) owner(key string) string {
	if k.bug == localOffsets {
		return k.id
	}
	return k.all[crc32.ChecksumIEEE([]byte(key))%uint32(len(k.all))]
}

func (k *kafka) onSend(m *message) {
	key := m.Body.Key
	if owner := k.owner(key); owner != k.id {
		k.call(owner, fields{"type": "send", "key": key, "msg": m.Body.Msg}, func(reply *body) {
			k.reply(m, fields{"offset": reply.Offset})
		})
		return
	}
	k.logs[key] = append(k.logs[key], m.Body.Msg)
	k.reply(m, fields{"offset": len(k.logs[key]) - 1})
}

// onKeys serves a request for several keys: a poll, a commit or a list of committed offsets. It
// splits the request by owner, and merges the owners' replies.
func (k *kafka) onKeys(m *message) {
	parts := map[string]map[string]int{k.id: {}}
	for _, key := range slices.AppendSeq(m.Body.Keys, maps.Keys(m.Body.Offsets)) {
		owner := k.owner(key)
		if parts[owner] == nil {
			parts[owner] = map[string]int{}
		}
		parts[owner][key] = m.Body.Offsets[key]
	}
	merged, waiting := k.serve(m.Body.Type, parts[k.id]), len(parts)
	merge := func(reply *body) {
		maps.Copy(merged.Msgs, reply.Msgs)
		maps.Copy(merged.Offsets, reply.Offsets)
		waiting--
		switch {
		case waiting > 0:
		case m.Body.Type == "poll":
			k.reply(m, fields{"msgs": merged.Msgs})
		case m.Body.Type == "list_committed_offsets":
			k.reply(m, fields{"offsets": merged.Offsets})
		default:
			k.reply(m, fields{})
		}
	}
	for _, owner := range k.peers() {
		if parts[owner] != nil {
			k.call(owner, fields{"type": m.Body.Type, "offsets": parts[owner]}, merge)
		}
	}
	merge(&body{})
}

// serve executes a request for keys that this node owns.
func (k *kafka) serve(requestType string, offsets map[string]int) *body {
	result := &body{Msgs: map[string][][2]int{}, Offsets: map[string]int{}}
	for key, offset := range offsets {
		committed, isCommitted := k.committed[key]
		switch {
		case requestType == "poll":
			result.Msgs[key] = k.poll(key, offset)
		case requestType == "list_committed_offsets" && isCommitted:
			result.Offsets[key] = committed
		case requestType == "commit_offsets" && (k.bug != forgottenCommits || !isCommitted):
			k.committed[key] = max(committed, offset)
		}
	}
	return result
}

// poll returns pairs of an offset and a message, beginning at the offset from.
func (k *kafka) poll(key string, from int) [][2]int {
	log, pairs := k.logs[key], [][2]int{}
	end := len(log)
	if k.bug == hiddenTail {
		end--
	}
	if k.bug == pollSkip && from > 0 {
		from++
	}
	for offset := from; offset < min(end, from+pollMax); offset++ {
		pairs = append(pairs, [2]int{offset, log[offset]})
	}
	return pairs
}
