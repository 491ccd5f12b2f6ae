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

	"quorumlab/network/server/adminapi"
	"quorumlab/network/tcp"
	"quorumlab/protocols"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/zookeeper/tree"
)

// pendingDigest is the hash of the node's data at one log position, which a goroutine may still be
// computing. Replicas are compared by such hashes.
type pendingDigest struct {
	adminapi.Digest
	// done is closed when SHA256 and duration are set.
	done chan struct{}
	// duration is how long the computation took.
	duration time.Duration
}

// serveMark serves POST /mark: it appends a log entry at which every node hashes its data, so that
// the replicas can be compared.
func (s *Service) serveMark(r *request) (any, error) {
	var mark adminapi.Mark
	// A mark may be lost while the leader changes. It is then repeated under another name, because two marks
	// with one name could make nodes hash their data at different positions.
	submit := func(ctx context.Context, _ protocols.Command) tcp.Response {
		for timeout := firstMarkTimeout; ; timeout *= 2 {
			mark = adminapi.Mark{Name: s.newMarkName(), Members: s.node.Role().Members}
			attemptCtx, cancel := context.WithTimeout(ctx, timeout)
			answer := s.submitOnce(attemptCtx, s.markCommand(mark.Name))
			isLate := attemptCtx.Err() != nil
			switch cancel(); {
			case answerError(answer) == nil:
				return answer
			case isLate && ctx.Err() == nil:
			case timeout == firstMarkTimeout:
				return answer
			default:
				return tcp.Response{Err: tcp.ErrUnknown} // An earlier attempt may have been executed.
			}
		}
	}
	_, err := s.execute(r, "mark", submit, nil)
	return mark, err
}

// firstMarkTimeout is how long a mark may take before it is repeated for the first time.
const firstMarkTimeout = time.Second

// newMarkName returns a unique name for a mark, a log entry at which every node hashes its data.
func (s *Service) newMarkName() string { return strconv.FormatUint(s.node.NextNumber(), 36) }

// markCommand returns a replicated command that makes every node hash its data at the same log
// position, so that the replicas can be compared. Such a log entry is called a mark. The argument
// `text` gives the mark's name. The name may be followed by " NAME=SHA256", which is the leader's
// hash at the earlier mark NAME; each node compares that hash with its own.
func (s *Service) markCommand(text string) protocols.Command {
	if s.config.Store == TreeStore {
		return tree.Mark{Name: text}
	}
	return kv.Command{Op: kv.Mark, Value: text}
}

// CompareReplicas detects diverging replicas, until ctx is canceled. Once per interval, if this
// node leads, it appends a log entry at which every node hashes its data. Each entry carries the
// leader's previous hash, which every node compares with its own. Large replicas are compared less
// often, so that hashing takes at most 1/500 of a processor.
func (s *Service) CompareReplicas(ctx context.Context, interval time.Duration) {
	for pause := interval; tcp.Sleep(ctx, pause); {
		if s.node.Driver() == nil || !s.node.Role().IsLeader || s.config.Store == OpaqueStore {
			continue
		}
		text := s.newMarkName()
		if last := s.digests.Load()[0]; last != nil {
			<-last.done
			text, pause = text+" "+last.Mark+"="+last.SHA256, max(interval, 500*last.duration)
		}
		submitCtx, cancel := context.WithTimeout(ctx, defaultTimeout)
		s.submitOnce(submitCtx, s.markCommand(text)) // After a failure the next round tries again.
		cancel()
	}
}

// digestNewMark starts to hash the node's data if the state machine has applied a new mark since
// the last call. A mark is a special log entry at which every node hashes its data, so that the
// replicas can be compared.
func (s *Service) digestNewMark(machine protocols.StateMachine) {
	switch m := machine.(type) {
	case *kv.Journal:
		if text := m.Marked.Name; text != "" && text != s.lastMark {
			snapshot := m.Marked
			s.startDigest(text, snapshot.Revision, snapshot.Values.All())
		}
	case *tree.Tree:
		if text := m.Marked.Name; text != "" && text != s.lastMark {
			snapshot := m.Marked.Snapshot
			s.startDigest(text, uint64(snapshot.Zxid), snapshot.Entries())
		}
	}
}

// startDigest hashes the node's data in a new goroutine, so that replicas can be compared. entries
// is a snapshot of the keys or znodes, taken at the given revision.
//
// Hashing is requested through the replicated log, and markText is the text of that request. The
// text names the new hash. It may also carry the leader's hash from the previous request, which is
// then compared with this node's hash from the same request.
func (s *Service) startDigest(markText string, revision uint64, entries iter.Seq2[string, string]) {
	mark, leaderDigest, _ := strings.Cut(markText, " ")
	digest := &pendingDigest{Mark: mark, Revision: revision, done: make(chan struct{})}
	previous := s.digests.Load()[0]
	s.lastMark = markText
	s.digests.Store(&[2]*pendingDigest{digest, previous})
	go func() {
		defer close(digest.done)
		s.compareWithLeader(previous, leaderDigest)
		start, hash := time.Now(), sha256.New()
		var entry []byte
		for key, value := range entries {
			entry = append(binary.AppendUvarint(entry[:0], uint64(len(key))), key...)
			entry = append(binary.AppendUvarint(entry, uint64(len(value))), value...)
			hash.Write(entry)
		}
		digest.SHA256, digest.duration = hex.EncodeToString(hash.Sum(nil)), time.Since(start)
	}()
}

// compareWithLeader detects that this replica's data has diverged from the leader's. The argument
// `own` is the hash of this node's data at some log entry. leaderDigest is the leader's hash, in
// the form NAME=SHA256, where NAME identifies the log entry. If both are for the same entry and
// differ, the mismatch is logged and counted.
func (s *Service) compareWithLeader(own *pendingDigest, leaderDigest string) {
	mark, sum, _ := strings.Cut(leaderDigest, "=")
	if own == nil || own.Mark != mark {
		return
	}
	if <-own.done; own.SHA256 != sum {
		s.metrics.digestMismatches.increment()
		s.config.Log.Error("this node's data differs from the leader's", "revision", own.Revision,
			"hint", "quorumlab cluster compare shows which node differs from the majority")
	}
}

// catchUp waits until this node has applied every write that was acknowledged before the call.
func (s *Service) catchUp(r *request) error {
	if s.isSharded() { // No node has a copy of another's keys.
		return nil
	}
	if s.config.Store == TreeStore { // A Probe is always a linearizable read.
		_, err := s.execute(r, "get", s.submitOnce, tree.Probe{})
		return err
	}
	// Reads may be configured as local, so the barrier is a write that changes nothing.
	_, err := s.execute(r, "barrier", s.node.SubmitIdempotent, kv.Command{Op: kv.Delete, Key: adminapi.ProbeKey})
	return err
}

// serveDigest serves GET /digest?mark=NAME: it returns the hash of the node's data at the log entry
// NAME, which POST /mark appended. Only the last two hashes are kept.
func (s *Service) serveDigest(r *request) (any, error) {
	if err := s.catchUp(r); err != nil { // Afterwards the node has applied the mark.
		return nil, err
	}
	digests := s.digests.Load()
	i := slices.IndexFunc(digests[:], func(d *pendingDigest) bool { return d != nil && d.Mark == r.URL.Query().Get("mark") })
	if i < 0 {
		return nil, adminapi.NewError(adminapi.Compacted, "this is not one of the node's last two marks", "append a new one with POST /mark")
	}
	select {
	case <-digests[i].done:
		return digests[i].Digest, nil
	case <-r.Context().Done():
		return nil, r.Context().Err()
	}
}
