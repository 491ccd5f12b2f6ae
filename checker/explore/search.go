package explore

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"quorumlab/checker/explore/intern"
)

// search holds the state of one parallel breadth-first search of a model.
//
// The states of one depth are stored in fixed-size groups (blocks). The workers process up to
// roundBlocks blocks at a time, in three phases. First they generate the successors of each block.
// Then they insert the successors into the visited set, which is sharded by hash. Finally they
// queue the new states for the next depth. Every phase keeps the order of the blocks, so the
// results are the same for any number of workers.
//
// A state stays with the worker that generated it, because reading another core's data can cost as
// much as computing it. Only hashes, references to parents and the results of insertion move
// between cores.
type search struct {
	model   Model
	options Options
	width   int

	shards [shardCount]shard
	// workers holds one generator of successor states for each goroutine.
	workers []Expander
	pool    workerPool
	// batches holds one successor buffer for each group of states that is expanded in parallel.
	batches [roundBlocks]*Batch
	// queues holds the states of the next search depth. Queue i receives the new states of batch i.
	queues [roundBlocks]stateQueue
	// level holds the states of the current search depth.
	level []*block
	depth int

	// levelBytes is the memory used by the unexpanded states of the current depth.
	levelBytes uint64

	generated, terminal, frontier uint64
	peakBytes                     uint64
	// bound is the reason why the search must end early, or Unbounded.
	bound Bound
	// discoveries lists the first counterexample or example state of each property, in the order
	// found.
	discoveries []discovery
	// undiscovered has a bit for each invariant that has no counterexample yet, and for each
	// reachability goal that no state has met yet.
	undiscovered uint64
	// overflow is set if some state has too many successors for their indexes to be stored.
	overflow atomic.Bool
	started  time.Time
	// restoredStepsByKind holds the step counts from the checkpoint that the search resumed.
	restoredStepsByKind []uint64
	// checkpointErr is the error from writing a checkpoint, which ends the search.
	checkpointErr error
}

// shard is one partition of the set of visited states: those whose hashes have the same leading
// bits. Only one worker uses a shard at a time, so it needs no lock.
type shard struct {
	table fingerprintTable
	// parentLinks records each state's predecessor, so that a counterexample can be traced back.
	parentLinks wordLog
	// newIndexes is scratch space for inserting a batch of state hashes. It lists the positions in
	// the batch of those not seen before.
	newIndexes []uint32
	// prefetchSink receives table entries that are read only to warm the CPU cache, so that the
	// compiler does not remove the reads.
	prefetchSink uint64
	_            intern.CacheLinePad
}

// discovery records the first state found that violates some invariants or reaches some goals. Bit
// i of properties is set if the state does so for the model's property i.
type discovery struct {
	properties uint64
	state      stateID
}

// Run explores a model breadth first and checks its properties. It returns a partial result if the
// context is canceled or a limit in the options is reached.
//
// It returns an error if the options are invalid for the model, or if a checkpoint cannot be
// written. Some models check properties by running a simulation onward from explored states; an
// error in such a simulation is returned too.
func Run(ctx context.Context, model Model, options Options) (*Result, error) {
	s, err := newSearch(model, options)
	if err != nil {
		return nil, err
	}
	defer s.pool.stop()
	s.insertInitial()
	return s.run(ctx)
}

// run continues the breadth-first search to its end and returns the result. After the search, run
// also checks the liveness properties, and any properties that the model tests by starting
// simulations from explored states.
func (s *search) run(ctx context.Context) (*Result, error) {
	for s.bound == Unbounded && s.checkpointErr == nil && s.advanceLevel() {
		s.expandLevel(ctx)
	}
	if s.overflow.Load() {
		return nil, fmt.Errorf("explore: a state has %d successors or more", maxIndex)
	}
	if s.checkpointErr != nil {
		return nil, fmt.Errorf("the checkpoint cannot be written: %w", s.checkpointErr)
	}
	result := s.result()
	result.checkLiveness(ctx, s.model, &s.options)
	err := result.checkSuffixes(ctx, s.model, &s.options)
	result.Elapsed = time.Since(s.started)
	return result, err
}

// newSearch validates the options against the model, and returns a search that has visited no
// state.
func newSearch(model Model, options Options) (*search, error) {
	if options.Workers < 1 {
		return nil, errors.New("explore: Options.Workers must be at least 1")
	}
	s := &search{model: model, options: options, width: model.Width(), started: time.Now()}
	if options.MaxDepth < 0 {
		return nil, errors.New("explore: Options.MaxDepth must not be negative")
	}
	for i, p := range model.Properties() {
		if p.Expectation != Eventually { // checkLiveness handles these after the search.
			s.undiscovered |= 1 << i
		}
	}
	for range options.Workers {
		expander := model.Expander()
		if _, ok := expander.(Symmetric); options.Symmetry && !ok {
			return nil, ErrNotSymmetric
		}
		s.workers = append(s.workers, expander)
	}
	if options.Checkpoint != nil {
		if err := s.checkArchivable(); err != nil {
			return nil, err
		}
	}
	return s, nil
}

// ErrNotSymmetric is returned when symmetry is requested for a model that has none.
var ErrNotSymmetric = errors.New("explore: this model does not support symmetry reduction")

// roundBlocks is how many groups of queued states the workers expand in parallel before they insert
// the successors into the visited set. It is chosen so that the successors fit in the caches of two
// cores. Options.MaxStates and the help of `check` state the product of roundBlocks and blockStates.
const roundBlocks = 12

// minGeneratedForCache is the number of generated successors from which a search is large enough to
// gain from a cache of recent fingerprints in each Batch.
const minGeneratedForCache = 100_000

// emptyBatch empties and returns s.batches[i], a buffer for successor states, and prepares it to be
// filled by s.workers[workerIndex].
func (s *search) emptyBatch(workerIndex, i int) *Batch {
	b := s.batches[i]
	if b == nil {
		b = newBatch(s.width, s.options.Seed)
		s.batches[i] = b
	}
	if b.recent == nil && s.generated >= minGeneratedForCache {
		b.recent = new(recentFingerprints)
	}
	if s.options.Symmetry {
		b.canonical = s.workers[workerIndex].(Symmetric).Canonical
	}
	b.reset()
	return b
}

// insertInitial adds the model's initial states to the visited set, and queues them for expansion.
func (s *search) insertInitial() {
	b := s.emptyBatch(0, 0)
	b.parentID = stateID(noParent)
	b.addInitial(s.workers[0])
	s.insertAll(s.batches[:1], s.queues[:1])
}

// expandLevel expands the states at the current depth of the breadth-first search, as far as the
// resource limits allow. It checks the properties in all states of that depth, even after a limit
// is reached.
func (s *search) expandLevel(ctx context.Context) {
	s.expandBlocks(ctx, s.level)
	if s.bound == Unbounded && s.options.StopAtViolation && s.hasViolation() {
		s.bound = StoppedAtViolation
		s.countFrontier()
		s.saveCheckpoint(nil)
	}
}

// expandBlocks generates the successors of the queued states, which are stored in the given blocks.
// It processes several blocks at a time. In between, it checks the resource limits and writes a
// checkpoint if one is due.
func (s *search) expandBlocks(ctx context.Context, blocks []*block) {
	for from := 0; from < len(blocks); from += roundBlocks {
		round := blocks[from:min(from+roundBlocks, len(blocks))]
		if s.bound == Unbounded {
			distinct, bytes := s.size()
			s.checkBounds(ctx, Progress{Generated: s.generated, Distinct: distinct, Depth: s.depth, Frontier: s.frontier, Bytes: bytes})
			s.saveCheckpoint(blocks[from:])
		}
		if s.checkpointErr != nil {
			return
		}
		if len(s.workers) == 1 {
			for i := range round {
				s.expandRound(round[i:i+1], s.queues[i:i+1])
			}
		} else {
			s.expandRound(round, s.queues[:len(round)])
		}
	}
}

// expandRound expands several blocks of states in parallel, and appends the new successors of
// round[i] to queues[i].
func (s *search) expandRound(round []*block, queues []stateQueue) {
	s.runParallel(len(round), func(number, i int) { s.expandBlock(number, s.emptyBatch(number, i), round[i]) })
	s.insertAll(s.batches[:len(round)], queues)
	for i, b := range round {
		s.terminal += s.batches[i].terminal
		for _, h := range s.batches[i].discoveries {
			if h.properties &= s.undiscovered; h.properties != 0 {
				s.discoveries, s.undiscovered = append(s.discoveries, h), s.undiscovered&^h.properties
			}
		}
		if s.bound == Unbounded {
			s.frontier -= uint64(b.count)
			s.levelBytes -= b.bytes()
			queues[i].recycle(b)
			round[i] = nil
		}
	}
}

// checkBounds reports the search's progress. If the search must end, because it was canceled or
// reached a resource limit, it records the reason in s.bound.
func (s *search) checkBounds(ctx context.Context, p Progress) {
	o := &s.options
	s.peakBytes = max(s.peakBytes, p.Bytes)
	switch {
	case ctx.Err() != nil:
		s.bound = Interrupted
	case o.MaxDepth > 0 && p.Depth >= o.MaxDepth:
		s.bound = DepthBound
	case o.MaxStates > 0 && p.Distinct >= o.MaxStates:
		s.bound = StatesBound
	case o.MaxMemory > 0 && p.Bytes > o.MaxMemory:
		s.bound = MemoryBound
	}
	if o.Progress != nil {
		o.Progress(p)
	}
}

// size returns the number of distinct states that the model checker has visited so far, and the
// memory in bytes that the search and the model being checked use.
func (s *search) size() (distinct, bytes uint64) {
	for g := range s.shards {
		shard := &s.shards[g]
		distinct += uint64(shard.parentLinks.count)
		bytes += shard.table.bytes() + shard.parentLinks.bytes()
	}
	for i := range s.queues {
		bytes += s.queues[i].bytes()
	}
	bytes += s.levelBytes
	for _, b := range s.batches {
		if b != nil {
			bytes += b.bytes()
		}
	}
	return distinct, bytes + s.model.Bytes()
}

// runParallel calls runJob for each job number from 0 to jobCount-1, on the search's worker
// goroutines and in any order. It returns when all calls have returned.
func (s *search) runParallel(jobCount int, runJob func(workerIndex, job int)) {
	if len(s.workers) == 1 || jobCount == 1 {
		s.runSerial(jobCount, runJob)
		return
	}
	if s.pool.helpers == nil {
		s.pool.startHelpers(len(s.workers) - 1)
	}
	s.pool.run(jobCount, runJob)
}

// runSerial calls runJob for each job number from 0 to jobCount-1, in order, on the calling
// goroutine. The worker index is always 0.
func (s *search) runSerial(jobCount int, runJob func(workerIndex, job int)) {
	for job := range jobCount {
		runJob(0, job)
	}
}

// expandBlock checks the model's properties in each state of b, on behalf of
// s.workers[workerIndex]. Unless a resource limit has been reached, it also adds the states'
// successors to batch.
func (s *search) expandBlock(workerIndex int, batch *Batch, b *block) {
	expander := s.workers[workerIndex]
	for i := range b.count {
		state := b.state(i, s.width)
		if s.options.Visit != nil {
			s.options.Visit(state)
		}
		if matches := expander.Matches(state) & s.undiscovered; matches != 0 {
			batch.discoveries = append(batch.discoveries, discovery{matches, b.ids[i]})
		}
		if s.bound != Unbounded {
			continue
		}
		before := batch.count
		batch.beginParent(b.ids[i])
		batch.remember(state)
		expander.Expand(state, batch)
		if batch.count == before {
			batch.terminal++
		}
		if batch.count-before >= maxIndex {
			s.overflow.Store(true)
		}
	}
	if batch.count >= shardCount {
		batch.sortByShard()
	}
}

// hasViolation reports whether the search has found a state that violates an invariant.
func (s *search) hasViolation() bool {
	for i, p := range s.model.Properties() {
		if p.Expectation == Always && s.undiscovered>>i&1 == 0 {
			return true
		}
	}
	return false
}
