package explore

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"quorumlab/checker/explore/intern"
)

// search is one breadth-first search.
//
// The search goes level by level. A level's states are stored in blocks. In each round, the
// workers first expand blocks, each into its own batch. They then visit the successors
// group by group, in block order within a group, whichever worker handles it. Finally they
// put the new states into the lane for the block's position in the round. So the states
// visited, their order and their parents are the same for any number of workers. (A single
// worker does all this block by block, while the block is in the cache; the order is the
// same.) Bounds are checked between rounds.
//
// States stay with the worker that found them: two cores can be far apart, and reading a
// state that the other core wrote then costs about as much as computing it. Only the
// fingerprint and origin of each successor move between cores, sequentially, and the
// outcome moves back.
type search struct {
	model   Model
	options Options
	width   int

	groups  [groupCount]group
	workers []worker
	crew    crew
	batches [roundBlocks]*Batch // of the round's blocks
	lanes   [roundBlocks]lane   // what comes next, of the blocks at each place of a round
	level   []*block
	depth   int
	before  uint64 // distinct states when the level began

	levelBytes uint64 // what the blocks of the level take

	generated, terminal, frontier uint64
	bytesMax                      uint64
	bound                         Bound
	hits                          []hit  // in the order in which they were found
	wanted                        uint64 // properties that no state has hit yet
	overflow                      atomic.Bool
	started                       time.Time
	kindsBefore                   []uint64 // steps of each kind before the search was continued
	failed                        error    // to write a checkpoint
	// sleepy: sleep sets are kept. parity is that of the level.
	sleepy bool
	parity int
	// anew holds this level's states that must be expanded again, in full.
	anew anew
}

// group holds the visited states with the same fingerprint prefix.
type group struct {
	table   table
	origins origins
	fresh   []uint32 // room for those that are new
	touched uint64   // so that what is touched is read
	audit   *audit
	notes   origins // if sleep sets are kept, a note of each state
	// young has, with partial-order reduction, those that come next.
	young map[uint64]struct{}
	_     intern.CacheLinePad
}

// worker is what one goroutine works with.
type worker struct {
	expander Expander
	reducer  *reducer // nil without partial-order reduction
}

// hit is the first state that hits some properties, given as bits.
type hit struct {
	properties uint64
	place      place
}

// Run explores a model breadth first. It ends early, with partial results, when the context
// is done or a bound in the options is reached. An error means that the model or options
// cannot be explored.
func Run(ctx context.Context, model Model, options Options) (*Result, error) {
	s, err := newSearch(model, options)
	if err != nil {
		return nil, err
	}
	defer s.crew.dismiss()
	s.begin()
	return s.run(ctx)
}

// run expands level by level, and sums up.
func (s *search) run(ctx context.Context) (*Result, error) {
	for s.bound == Unbounded && s.failed == nil && s.nextLevel() {
		s.expandLevel(ctx)
	}
	if s.overflow.Load() {
		return nil, fmt.Errorf("explore: a state has %d successors or more", 1<<reducedActor)
	}
	if s.failed != nil {
		return nil, fmt.Errorf("the checkpoint cannot be written: %w", s.failed)
	}
	result := s.result()
	result.judgeLast(ctx, s.model, &s.options)
	err := result.judgeEndings(ctx, s.model, &s.options)
	result.Elapsed = time.Since(s.started)
	return result, err
}

func newSearch(model Model, options Options) (*search, error) {
	if options.Workers < 1 {
		return nil, errors.New("explore: no worker")
	}
	if m, ok := model.(Irreducible); ok && !m.WhyIrreducible().IsZero() {
		options.PartialOrder = false
	}
	s := &search{model: model, options: options, width: model.Width(), started: time.Now()}
	if options.MaxDepth < 0 {
		return nil, errors.New("explore: a negative depth")
	}
	for i, p := range model.Properties() {
		if p.Expectation != Eventually { // that is judged afterwards
			s.wanted |= 1 << i
		}
	}
	for range options.Workers {
		expander := model.Expander()
		if _, ok := expander.(Symmetric); options.Symmetry && !ok {
			return nil, ErrNotSymmetric
		}
		w := worker{expander: expander}
		if options.PartialOrder {
			divided, ok := expander.(Reducible)
			if !ok {
				return nil, ErrNotReducible
			}
			if divided.ActorCount() > reducedActorsMax {
				return nil, fmt.Errorf("explore: steps divided among more than %d actors", reducedActorsMax)
			}
			w.reducer = newReducer(divided, s.width)
			// Under symmetry the sleeping actors would have to be permuted too.
			s.sleepy = !options.NoSleepSets && !options.Symmetry && divided.ActorCount() <= sleepActorsMax
		}
		s.workers = append(s.workers, w)
	}
	if options.Checkpoint != nil {
		if err := s.keepable(); err != nil {
			return nil, err
		}
	}
	for g := range s.groups {
		group := &s.groups[g]
		group.table.wide, group.table.numbered = options.WideFingerprints, s.sleepy
		if options.PartialOrder {
			group.young = map[uint64]struct{}{}
		}
		if options.Audit {
			group.audit = newAudit(s.width)
		}
	}
	return s, nil
}

// ErrNotSymmetric is returned when symmetry is requested for a model that has none.
var ErrNotSymmetric = errors.New("explore: no parts of this model can be interchanged")

// roundBlocks is the number of blocks per round. Their successors stay in the caches of two
// cores.
const roundBlocks = 12

// canonical returns the function that a worker's batches apply to states.
func (s *search) canonical(worker int) func([]uint32) {
	if !s.options.Symmetry {
		return nil
	}
	return s.workers[worker].expander.(Symmetric).Canonical
}

// batch returns the i'th batch, emptied for a worker to fill.
func (s *search) batch(number, i int) *Batch {
	b := s.batches[i]
	if b == nil {
		b = newBatch(s.width, &s.options, nil)
		b.sleepy, b.attributing = s.sleepy, s.sleepy
		s.batches[i] = b
	}
	b.canonical = s.canonical(number)
	b.reset()
	return b
}

// begin visits the initial states.
func (s *search) begin() {
	b := s.batch(0, 0)
	b.base = place(noOrigin)
	b.initial(s.workers[0].expander)
	s.insertAll(s.batches[:1], s.lanes[:1])
}

// expandLevel expands the level, or as much of it as the bounds allow. Every
// state of it is judged in any case.
func (s *search) expandLevel(ctx context.Context) {
	s.expandBlocks(ctx, s.level, s.options.PartialOrder && !s.options.NoPersistentSets)
	if s.bound == Unbounded {
		s.expandBlocks(ctx, s.anew.blocks(s.width), false)
	}
	if s.bound == Unbounded && s.options.StopAtViolation && s.broken() {
		s.bound = StoppedAtViolation
		s.nextFrontier()
		s.checkpoint(nil)
	}
}

// expandBlocks expands blocks of the level, expanding states only partly where that
// suffices.
func (s *search) expandBlocks(ctx context.Context, blocks []*block, reduce bool) {
	for from := 0; from < len(blocks); from += roundBlocks {
		round := blocks[from:min(from+roundBlocks, len(blocks))]
		if s.bound == Unbounded {
			distinct, bytes := s.size()
			s.checkBounds(ctx, Progress{Generated: s.generated, Distinct: distinct, Depth: s.depth, Frontier: s.frontier, Bytes: bytes}, true)
			s.checkpoint(blocks[from:])
		}
		if s.failed != nil {
			return
		}
		if len(s.workers) == 1 {
			for i := range round {
				s.expandRound(round[i:i+1], s.lanes[i:i+1], reduce)
			}
		} else {
			s.expandRound(round, s.lanes[:len(round)], reduce)
		}
	}
}

// expandRound expands blocks together. Each block's successors go into its lane.
func (s *search) expandRound(round []*block, lanes []lane, reduce bool) {
	s.each(len(round), func(number, i int) { s.expand(number, s.batch(number, i), round[i], reduce) })
	s.insertAll(s.batches[:len(round)], lanes)
	for i, b := range round {
		s.terminal += s.batches[i].terminal
		for _, h := range s.batches[i].hits {
			if h.properties &= s.wanted; h.properties != 0 {
				s.hits, s.wanted = append(s.hits, h), s.wanted&^h.properties
			}
		}
		s.anew.take(s.batches[i], b, s.width)
		if s.bound == Unbounded && !b.again {
			s.frontier -= uint64(b.count)
			s.levelBytes -= b.bytes()
			lanes[i].recycle(b)
			round[i] = nil
		}
	}
}

// checkBounds reports the progress, and stops the expansion if a bound is met. levelled: all
// that is left is at least as deep.
func (s *search) checkBounds(ctx context.Context, p Progress, levelled bool) {
	o := &s.options
	s.bytesMax = max(s.bytesMax, p.Bytes)
	switch {
	case ctx.Err() != nil:
		s.bound = Interrupted
	case o.MaxDepth > 0 && p.Depth >= o.MaxDepth && levelled:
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

// distinct returns how many states are known.
func (s *search) distinct() (n uint64) {
	for g := range s.groups {
		n += uint64(s.groups[g].origins.count)
	}
	return n
}

// size returns how many states are known, and the memory that they take.
func (s *search) size() (distinct, bytes uint64) {
	distinct = s.distinct()
	for g := range s.groups {
		group := &s.groups[g]
		bytes += group.notes.bytes() + group.table.bytes() + mapEntry*8*uint64(len(group.young)) + group.origins.bytes()
		if group.audit != nil {
			bytes += group.audit.bytes()
		}
	}
	for i := range s.lanes {
		bytes += s.lanes[i].bytes()
	}
	bytes += s.levelBytes
	for _, b := range s.batches {
		if b != nil {
			bytes += b.bytes()
		}
	}
	for i := range s.workers {
		if r := s.workers[i].reducer; r != nil {
			bytes += r.size()
		}
	}
	return distinct, bytes + s.model.Bytes()
}

// each runs the jobs on all workers, in any order.
func (s *search) each(jobs int, do func(number, job int)) {
	if len(s.workers) == 1 || jobs == 1 {
		s.alone(jobs, do)
		return
	}
	if s.crew.helpers == nil {
		s.crew.hire(len(s.workers) - 1)
	}
	s.crew.do(jobs, do)
}

// alone is each with one worker.
func (s *search) alone(jobs int, do func(number, job int)) {
	for job := range jobs {
		do(0, job)
	}
}

// expand judges the states of a block and, if no bound is met, puts their
// successors into the batch.
func (s *search) expand(number int, batch *Batch, b *block, reduce bool) {
	w := &s.workers[number]
	if s.options.PartialOrder {
		batch.reducing(b.count)
	}
	for i := range b.count {
		state := b.state(i, s.width)
		if s.options.Visit != nil {
			s.options.Visit(state)
		}
		if hits := w.expander.Matches(state) & s.wanted; hits != 0 {
			batch.hits = append(batch.hits, hit{hits, b.places[i]})
		}
		if s.bound != Unbounded {
			continue
		}
		before := batch.count
		batch.from(i)
		batch.base = b.places[i]
		var reduced, terminal bool
		switch {
		case s.sleepy:
			reduced, terminal = s.expandAwake(w, state, b.places[i], batch, reduce, b.again)
		case reduce:
			reduced = w.reducer.expand(state, batch)
			terminal = batch.count == before
		default:
			w.expander.Expand(state, batch)
			terminal = batch.count == before
		}
		if reduced {
			batch.reduced = append(batch.reduced, uint32(i))
		}
		if terminal {
			batch.terminal++
		}
		if batch.count-before >= 1<<reducedActor {
			s.overflow.Store(true)
		}
	}
	if batch.count >= groupCount {
		batch.group()
	}
}

// broken reports whether a forbidden state was reached.
func (s *search) broken() bool {
	for i, p := range s.model.Properties() {
		if p.Expectation == Always && s.wanted>>i&1 == 0 {
			return true
		}
	}
	return false
}
