package admin

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"iter"
	"slices"
	"strconv"
	"strings"
	"time"

	"quorumlab/network/tcp"
	"quorumlab/protocols"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/zookeeper/tree"
)

// Digest summarizes what a node held at a mark, a position in the log: equal digests mean
// equal copies.
type Digest struct {
	Mark     string `json:"mark"`
	Revision uint64 `json:"revision,omitempty"`
	SHA256   string `json:"sha256,omitempty"`
	// Members are the nodes that vote; only the caller that makes a mark is told.
	Members []protocols.NodeID `json:"members,omitempty"`
	made    chan struct{}      // closed when SHA256 and took are known
	took    time.Duration
}

// mark has all nodes make a digest at one place of the log.
func (d *Door) mark(r *request) (any, error) {
	made := Digest{Mark: d.newMark(), Members: d.view.now().members}
	_, err := d.ask(r, "mark", 0, d.request.Add(1), d.markCommand(made.Mark))
	return made, err
}

func (d *Door) newMark() string { return strconv.FormatUint(d.request.Add(1), 36) }

// markCommand returns the command for a mark. Its name may be followed by a space and
// another MARK=SHA256: the leader's digest at that mark.
func (d *Door) markCommand(text string) protocols.Command {
	if d.trees() {
		return tree.Mark{Name: text}
	}
	return kv.Command{Op: kv.Mark, Value: text}
}

// CompareCopies has the node, while it leads, make a mark at an interval, until the context ends. Each mark
// carries the leader's digest at the previous mark, and a node whose digest differed raises the alarm.
// Large copies are compared less often, so that this takes only a small share of a processor.
func (d *Door) CompareCopies(ctx context.Context, interval time.Duration) {
	for pause := interval; tcp.Rest(ctx, pause); {
		node := d.node.Load()
		if node == nil || !d.view.now().leading {
			continue
		}
		text := d.newMark()
		if last := d.digests.Load()[0]; last != nil {
			<-last.made
			text, pause = text+" "+last.Mark+"="+last.SHA256, max(interval, 500*last.took)
		}
		asking, cancel := context.WithTimeout(ctx, timeoutUsual)
		node.Request(asking, 0, d.request.Add(1), d.markCommand(text)) // if it fails, there is a next time
		cancel()
	}
}

// compare computes the digest of a copy captured in a step, concurrently with the calling loop.
func (d *Door) compare(held protocols.StateMachine) {
	switch m := held.(type) {
	case *kv.Journal:
		if text := m.Marked.Name; text != "" && text != d.marked {
			kept := m.Marked
			d.makeDigest(text, kept.Revision, kept.Values.All())
		}
	case *tree.Tree:
		if text := m.Marked.Name; text != "" && text != d.marked {
			kept := m.Marked.Snapshot
			d.makeDigest(text, uint64(kept.Zxid), kept.Entries())
		}
	}
}

func (d *Door) makeDigest(text string, revision uint64, entries iter.Seq2[string, string]) {
	mark, leaders, _ := strings.Cut(text, " ")
	made, before := &Digest{Mark: mark, Revision: revision, made: make(chan struct{})}, d.digests.Load()[0]
	d.marked = text
	d.digests.Store(&[2]*Digest{made, before})
	go func() {
		defer close(made.made)
		d.judge(before, leaders)
		begun, sum := time.Now(), sha256.New()
		var entry []byte
		for key, value := range entries {
			entry = append(binary.AppendUvarint(entry[:0], uint64(len(key))), key...)
			entry = append(binary.AppendUvarint(entry, uint64(len(value))), value...)
			sum.Write(entry)
		}
		made.SHA256, made.took = hex.EncodeToString(sum.Sum(nil)), time.Since(begun)
	}()
}

// judge raises the alarm if the leader's digest, MARK=SHA256, is of the same mark as this node's
// and differs from it.
func (d *Door) judge(own *Digest, leaders string) {
	mark, sum, _ := strings.Cut(leaders, "=")
	if own == nil || own.Mark != mark {
		return
	}
	if <-own.made; own.SHA256 != sum {
		d.metrics.mismatches.count()
		d.config.Log.Error("this node's copy differs from the leader's", "revision", own.Revision,
			"hint", "quorumlab cluster compare --help tells how to find out which node differs from most")
	}
}

// catchUp returns when this node has executed all that was answered before.
func (d *Door) catchUp(r *request) error {
	if d.trees() { // which read nothing that is not up to date
		_, err := d.ask(r, "get", 0, d.request.Add(1), tree.Probe{})
		return err
	}
	_, err := d.open(r)
	return err
}

// digestAt answers with the digest at a mark.
func (d *Door) digestAt(r *request) (any, error) {
	// Once this has executed here, so has the mark.
	if err := d.catchUp(r); err != nil {
		return nil, err
	}
	known := d.digests.Load()
	at := slices.IndexFunc(known[:], func(digest *Digest) bool { return digest != nil && digest.Mark == r.URL.Query().Get("mark") })
	if at < 0 {
		return nil, &Fault{Kind: "compacted", Done: "no", Message: "this is not one of the last two marks that the node knows", Hint: "make another one: POST /mark"}
	}
	select {
	case <-known[at].made:
		return known[at], nil
	case <-r.Context().Done():
		return nil, r.Context().Err()
	}
}
