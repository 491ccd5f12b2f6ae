package offline

import (
	"cmp"
	"context"
	"encoding/binary"
	"maps"
	"path"
	"slices"
	"strings"

	"quorumlab/protocols/support/pages"
	"quorumlab/protocols/zookeeper/tree"
)

// A Share is the part of a tree that somebody has added.
type Share struct {
	// Bytes is its size, as the tree's quota counts it.
	Bytes int64 `json:"bytes"`
	// Path is the smallest subtree that holds it.
	Path string `json:"path"`
}

func (s *Share) add(bytes int64, name string) {
	s.Bytes += bytes
	s.Path = cmp.Or(s.Path, name)
	for !tree.IsInSubtree(name, s.Path) {
		s.Path = path.Dir(s.Path)
	}
}

// A Writer is a client, as far as its address and logins tell it from others.
type Writer struct {
	Share
	// Who is as in Change. It is empty for an undo.
	Who []string `json:"who"`
	// Sessions holds the shares of its sessions, the largest first.
	Sessions []SessionShare `json:"sessions"`
}

// A SessionShare is what one session has added.
type SessionShare struct {
	Share
	// Session is its ID.
	Session int64 `json:"session"`
}

// Writers returns who has added the bytes that the subtree at root has now, the largest share first. What has been deleted or
// shortened since does not count, so the busy producer of a short queue has little. unknown is the part that is older than the history.
func (f *Folder) Writers(ctx context.Context, root string) (writers []Writer, unknown Share, err error) {
	var shares pages.Map // It holds an additions for each path, in far less memory than a map of Go.
	who := map[int64]string{}
	if _, err = f.Replay(ctx, func(c Change) {
		if !tree.IsInSubtree(c.Path, root) {
			return
		}
		packed, _ := shares.Get(c.Path)
		switch c.Kind {
		case changeKinds[tree.Deleted]:
			shares.Remove(c.Path)
			return
		case changeKinds[tree.Created]:
			packed = "" // A gap may hide a deletion.
		}
		if c.growth > 0 {
			who[c.Session] = strings.Join(c.Who, "\x00")
		}
		if c.growth != 0 {
			shares.Set(c.Path, unpackAdditions(packed).after(addition{c.Session, c.growth}).pack())
		}
	}); err != nil {
		return nil, unknown, err
	}
	state, err := f.StateAt(Point{})
	if err != nil {
		return nil, unknown, err
	}
	sessions := map[int64]Share{}
	for z := range state.Tree.Znodes() {
		if !tree.IsInSubtree(z.Path, root) {
			continue
		}
		packed, _ := shares.Get(z.Path)
		left := z.QuotaBytes()
		for _, a := range unpackAdditions(packed) {
			share, bytes := sessions[a.session], min(a.bytes, left)
			share.add(bytes, z.Path)
			sessions[a.session], left = share, left-bytes
		}
		if left > 0 && z.Czxid != 0 { // The built-in znodes are nobody's.
			unknown.add(left, z.Path)
		}
	}
	return groupSessions(sessions, who), unknown, nil
}

func groupSessions(sessions map[int64]Share, who map[int64]string) (writers []Writer) {
	positions := map[string]int{}
	for _, id := range slices.SortedFunc(maps.Keys(sessions), func(a, b int64) int {
		return cmp.Or(cmp.Compare(sessions[b].Bytes, sessions[a].Bytes), cmp.Compare(a, b))
	}) {
		at, isKnown := positions[who[id]]
		if !isKnown {
			at, positions[who[id]] = len(writers), len(writers)
			writers = append(writers, Writer{Who: strings.FieldsFunc(who[id], func(r rune) bool { return r == 0 })})
		}
		writers[at].add(sessions[id].Bytes, sessions[id].Path)
		writers[at].Sessions = append(writers[at].Sessions, SessionShare{sessions[id], id})
	}
	slices.SortStableFunc(writers, func(a, b Writer) int { return cmp.Compare(b.Bytes, a.Bytes) })
	return writers
}

// An addition is what one session has added to a znode.
type addition struct{ session, bytes int64 }

// additions holds those of one znode, the oldest first.
type additions []addition

// after returns the additions after another. If that is negative, it takes the latest ones back.
func (all additions) after(next addition) additions {
	for len(all) > 0 && (next.bytes < 0 || all[len(all)-1].session == next.session) {
		last := all[len(all)-1]
		all, next = all[:len(all)-1], addition{last.session, last.bytes + next.bytes}
	}
	if next.bytes <= 0 {
		return all
	}
	return append(all, next)
}

func (all additions) pack() string {
	var packed []byte
	for _, a := range all {
		packed = binary.AppendUvarint(binary.AppendUvarint(packed, uint64(a.session)), uint64(a.bytes))
	}
	return string(packed)
}

func unpackAdditions(packed string) (all additions) {
	for scanner := (pages.Scanner{Rest: packed}); scanner.Rest != ""; {
		all = append(all, addition{int64(scanner.Number()), int64(scanner.Number())})
	}
	return all
}
