package admin

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"slices"
	"time"

	"quorumlab/network/internal/realnode"
	"quorumlab/network/server/adminapi"
	"quorumlab/network/tcp"
	"quorumlab/protocols"
)

// doubtTracker knows since when each transaction has been in doubt. The node cannot say: its log has only the
// coordinator's clock, which counts from an arbitrary moment. Only the event loop uses a doubtTracker.
type doubtTracker struct {
	// started is when the node last started.
	started time.Time
	// voted holds the time of the YES vote on each undecided transaction. It is zero for a vote before the start.
	voted map[uint64]time.Time
}

// observe follows the votes and decisions of a node, and logs its guesses.
func (t *doubtTracker) observe(step *tcp.Step, log *slog.Logger) {
	if _, ok := step.Event.(protocols.Recovered); ok {
		t.started = time.Now()
		t.voted = map[uint64]time.Time{}
		for _, d := range listInDoubt(step.Node) {
			t.voted[d.Transaction] = time.Time{}
		}
	}
	for _, effect := range step.Effects {
		note, isNote := effect.(protocols.Note)
		if !isNote {
			continue
		}
		switch note.Kind {
		case protocols.Voted:
			if _, isRepeated := t.voted[note.Slot]; !isRepeated && note.Text == protocols.VoteYes {
				t.voted[note.Slot] = time.Now()
			}
		case protocols.Decided:
			delete(t.voted, note.Slot)
		case protocols.Heuristic:
			log.Warn("the node has guessed the outcome of a transaction", "transaction", adminapi.TransactionID(note.Slot), "guess", note.Text)
		case protocols.HeuristicDamage:
			log.Error("heuristic damage: a participant has guessed the outcome of a transaction wrongly; see quorumlab cluster in-doubt",
				"transaction", adminapi.TransactionID(note.Slot), "outcome", note.Text)
		}
	}
}

// age returns how long a transaction has been in doubt, and whether that counts only from the node's start.
func (t *doubtTracker) age(transaction uint64) (seconds float64, isOlder bool) {
	voted, hasVoted := t.voted[transaction]
	if !hasVoted {
		return 0, false // The vote is being written.
	}
	return time.Since(cmp.Or(voted, t.started)).Seconds(), voted.IsZero()
}

// listInDoubt returns nil unless the node is a protocols.Resolver.
func listInDoubt(node protocols.Node) []protocols.InDoubt {
	if resolver, ok := protocols.As[protocols.Resolver](node); ok {
		return resolver.ListInDoubt()
	}
	return nil
}

// summarize counts the node's transactions in doubt and its guesses.
func (t *doubtTracker) summarize(node protocols.Node) (sum adminapi.DoubtSummary) {
	keys := map[string]bool{} // Readers share keys.
	for _, d := range listInDoubt(node) {
		switch {
		case d.Outcome != "":
			sum.Damaged++
		case d.Guess != "":
			sum.Unconfirmed++
		default:
			sum.InDoubt++
			age, _ := t.age(d.Transaction)
			sum.OldestSeconds = max(sum.OldestSeconds, age)
			for _, key := range d.Keys {
				keys[key] = true
			}
		}
	}
	sum.Keys = len(keys)
	return sum
}

// inspectResolver calls inspect in the event loop. It returns an error unless the node runs and is a protocols.Resolver.
func (s *Service) inspectResolver(ctx context.Context, driver *tcp.Driver, inspect func(protocols.Resolver)) (err error) {
	isRunning := driver.Inspect(ctx, func(node protocols.Node, _ time.Duration) {
		if resolver, ok := protocols.As[protocols.Resolver](node); ok {
			inspect(resolver)
		} else {
			err = adminapi.NewError(protocols.Unsupported, "the protocol "+s.config.Protocol+" has no transactions in doubt", "")
		}
	})
	if !isRunning {
		return stoppedError()
	}
	return err
}

// writeDoubtMetrics writes the metrics of an atomic commit protocol. They name no keys, because they need no login.
func (s *Service) writeDoubtMetrics(driver *tcp.Driver, write realnode.MetricWriter) {
	if s.config.Store != OpaqueStore {
		return // The scrapes of other protocols need not wait for the event loop.
	}
	ctx, cancel := context.WithTimeout(context.Background(), minProbeTimeout)
	defer cancel()
	var sum adminapi.DoubtSummary
	if s.inspectResolver(ctx, driver, func(node protocols.Resolver) { sum = s.doubts.summarize(node) }) != nil {
		return
	}
	write(gauge, prefix+"in_doubt_transactions", float64(sum.InDoubt), "Transactions that hold locks while they wait for their outcome.")
	write(gauge, prefix+"in_doubt_keys", float64(sum.Keys), "Keys that transactions in doubt have locked.")
	write(gauge, prefix+"in_doubt_oldest_seconds", sum.OldestSeconds, "How long the oldest transaction has been in doubt since the node started.")
	write(gauge, prefix+"heuristic_unconfirmed_transactions", float64(sum.Unconfirmed), "Guesses whose real outcome the node does not know.")
	write(gauge, prefix+"heuristic_damage_transactions", float64(sum.Damaged), "Guesses that have proved wrong, and that no operator has dismissed.")
}

// serveInDoubt serves GET /in-doubt.
func (s *Service) serveInDoubt(r *request) (any, error) {
	all := []adminapi.InDoubt{}
	peers := r.driver.Stats().Peers
	err := s.inspectResolver(r.Context(), r.driver, func(node protocols.Resolver) {
		for _, d := range node.ListInDoubt() {
			entry := adminapi.InDoubt{
				Transaction: adminapi.TransactionID(d.Transaction), Keys: slices.Clone(d.Keys), WaitsFor: slices.Clone(d.WaitsFor),
				Tentative: d.Tentative, IsCertain: d.IsCertain, Guess: d.Guess, Outcome: d.Outcome,
			}
			if d.Guess == "" {
				entry.AgeSeconds, entry.IsOlder = s.doubts.age(d.Transaction)
			}
			for _, peer := range peers {
				if !peer.Connected && slices.Contains(d.WaitsFor, peer.ID) {
					entry.Unreachable = append(entry.Unreachable, peer.ID)
				}
			}
			all = append(all, entry)
		}
	})
	listed := mostUrgent(all)
	return adminapi.InDoubtList{Node: s.config.ID, Transactions: listed, Omitted: len(all) - len(listed)}, err
}

// mostUrgent sorts transactions as in adminapi.InDoubtList, and returns as many as fit into a response.
func mostUrgent(all []adminapi.InDoubt) []adminapi.InDoubt {
	// Clients choose the keys, and JSON may need six bytes for each of their bytes.
	const bytesMax, bytesPerEntry, bytesPerKey = adminapi.MaxBodyBytes / 8, 64, 1
	rank := func(d adminapi.InDoubt) int {
		switch {
		case d.Guess == "":
			return 0
		case d.Outcome != "":
			return 1
		}
		return 2
	}
	slices.SortStableFunc(all, func(a, b adminapi.InDoubt) int { return cmp.Compare(rank(a), rank(b)) })
	bytes := 0
	for i, d := range all {
		bytes += bytesPerEntry
		for _, key := range d.Keys {
			bytes += bytesPerKey + len(key)
		}
		if bytes > bytesMax {
			return all[:i]
		}
	}
	return all
}

// serveResolve serves POST /resolve.
func (s *Service) serveResolve(r *request) (any, error) {
	var body adminapi.Resolve
	if err := r.decodeBody(&body); err != nil {
		return nil, err
	}
	if body.Guess != "" && (body.Forget || body.Guess != protocols.Commit && body.Guess != protocols.Abort) {
		return nil, errors.New(`"guess" must be "commit" or "abort", and excludes "forget"`)
	}
	if err := s.inspectResolver(r.Context(), r.driver, func(protocols.Resolver) {}); err != nil {
		return nil, err
	}
	command := protocols.Resolve{Transaction: uint64(body.Transaction), Guess: body.Guess, Forget: body.Forget}
	result, err := s.execute(r, "resolve", s.submitOnce, command)
	if err != nil {
		return nil, err
	}
	resolution, _ := result.(protocols.Resolution)
	s.config.Log.Info("an operator has asked to resolve a transaction", "transaction", body.Transaction, "status", resolution.Status)
	return adminapi.Resolution(resolution), nil
}
