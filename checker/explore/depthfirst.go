package explore

import (
	"context"
	"errors"
	"time"
)

// RunDepthFirst explores a model depth first, on one goroutine. It needs less memory than
// breadth-first search, because it stores full states only along the current path. The state counts
// and verdicts are the same, but counterexamples may not be the shortest. The reported depth is
// that of the longest path that it followed.
func RunDepthFirst(ctx context.Context, model Model, options Options) (*Result, error) {
	started := time.Now()
	options.Workers = 1
	if options.Audit || options.PartialOrder {
		return nil, errors.New("explore: a depth-first search supports neither an audit nor partial-order reduction")
	}
	s, err := newSearch(model, options)
	if err != nil {
		return nil, err
	}
	d := depthFirstSearch{search: s, expander: s.workers[0].expander, found: make([]*Path, len(model.Properties()))}
	d.descend(ctx)
	if d.tooDeep > 0 && s.bound == Unbounded {
		s.bound = DepthBound
	}
	s.depth = d.deepest
	result := s.result()
	for _, f := range d.frames {
		for kind := range result.StepsByKind {
			result.StepsByKind[kind] += f.batch.kinds[kind]
		}
	}
	for i := range result.Findings {
		if path := d.found[i]; path != nil {
			f := &result.Findings[i]
			f.Path, f.Verdict = path, f.Property.Expectation.StatusOnMatch()
		}
	}
	result.Distinct, result.Bytes, result.Frontier = d.distinct, s.peakBytes, d.countFrontier()
	result.checkLiveness(ctx, model, &options)
	result.CollisionBound = collisionBound(d.distinct, options.WideFingerprints, s.width)
	err = result.checkSuffixes(ctx, model, &options)
	result.Elapsed = time.Since(started)
	return result, err
}

// depthFirstSearch holds the stack and the results of a running depth-first search. It embeds the
// breadth-first search type for its visited set and its counters.
type depthFirstSearch struct {
	*search
	expander Expander
	// frames is the stack. The frames from index depth on are kept for reuse.
	frames []*frame
	// depth is the number of frames in use.
	depth int
	// deepest is the greatest depth at which a new state was found.
	deepest int
	// distinct is the number of distinct states found so far.
	distinct uint64
	// found holds, for each property, its counterexample or example, or nil if there is none yet.
	found []*Path
	// tooDeep counts the states that were not expanded because of MaxDepth.
	tooDeep uint64
}

// frame holds the successors of one state on the stack of a depth-first search. Those from index
// next on have not been visited yet.
type frame struct {
	batch *Batch
	next  int
}

// descend runs the depth-first search until its stack is empty or a resource limit is reached.
func (d *depthFirstSearch) descend(ctx context.Context) {
	d.pushFrame().batch.addInitial(d.expander)
	d.frames[0].batch.hashStates()
	d.generated += uint64(d.frames[0].batch.count)
	const checkInterval = 1 << 12 // The limits are checked once in this many iterations.
	for step := 1; d.depth > 0 && d.bound == Unbounded; step++ {
		top := d.frames[d.depth-1]
		if top.next == top.batch.count {
			d.depth--
			continue
		}
		at := top.next
		top.next++
		shard := &d.shards[top.batch.fingerprints[at]>>shardShift]
		if _, isNew := shard.table.insertSuccessor(top.batch, at); !isNew {
			continue
		}
		d.distinct++
		d.deepest = max(d.deepest, d.depth)
		d.visit(top.batch.state(at))
		if step%checkInterval == 1 || d.options.MaxStates > 0 && d.distinct >= d.options.MaxStates {
			d.checkLimits(ctx)
		}
	}
}

// pushFrame pushes an entry onto the stack of the depth-first search, and returns it. The entry is
// empty, and will hold the successors of one state.
func (d *depthFirstSearch) pushFrame() *frame {
	if d.depth == len(d.frames) {
		d.frames = append(d.frames, &frame{batch: newBatch(d.width, &d.options, d.canonicalizer(0))})
	}
	f := d.frames[d.depth]
	f.next = 0
	f.batch.reset()
	d.depth++
	return f
}

// visit checks the model's properties in a newly found state. Unless the state is at the depth
// limit, it also pushes the state's successors onto the stack of the depth-first search.
func (d *depthFirstSearch) visit(state []uint32) {
	for i := range d.found {
		if d.found[i] == nil && d.undiscovered>>i&1 != 0 && d.expander.Matches(state)>>i&1 != 0 {
			d.found[i] = d.currentPath()
			d.undiscovered &^= 1 << i
			if d.options.StopAtViolation && d.model.Properties()[i].Expectation == Always {
				d.bound = StoppedAtViolation
			}
		}
	}
	if d.options.MaxDepth > 0 && d.depth >= d.options.MaxDepth {
		d.tooDeep++
		return
	}
	f := d.pushFrame()
	d.expander.Expand(state, f.batch)
	f.batch.hashStates()
	d.generated += uint64(f.batch.count)
	if f.batch.count == 0 {
		d.terminal++
	}
}

// currentPath returns the path from an initial state to the state that is being visited.
func (d *depthFirstSearch) currentPath() *Path {
	var indexes []int
	for _, f := range d.frames[:d.depth] {
		indexes = append(indexes, f.next-1)
	}
	return d.replayIndexes(indexes)
}

// countFrontier returns the number of states that the depth-first search has generated but not
// expanded: the successors still on its stack, and the states at the depth limit.
func (d *depthFirstSearch) countFrontier() uint64 {
	n := d.tooDeep
	for _, f := range d.frames[:d.depth] {
		n += uint64(f.batch.count - f.next)
	}
	return n
}

// checkLimits reports progress, and ends the depth-first search if a limit is reached.
func (d *depthFirstSearch) checkLimits(ctx context.Context) {
	bytes := d.model.Bytes()
	for g := range d.shards {
		bytes += d.shards[g].table.bytes()
	}
	for _, f := range d.frames {
		bytes += f.batch.bytes()
	}
	d.checkBounds(ctx, Progress{Generated: d.generated, Distinct: d.distinct, Depth: d.depth, Frontier: d.countFrontier(), Bytes: bytes}, false)
}
