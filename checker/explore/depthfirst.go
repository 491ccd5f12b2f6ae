package explore

import (
	"context"
	"errors"
	"time"
)

// RunDepthFirst explores a model depth first. It needs the least memory: it keeps only
// fingerprints, and full states only on the path from the initial state. Counts and
// verdicts are those of Run, but the runs it shows are not the shortest, and Depth is that
// of the deepest run it followed. It uses one worker.
func RunDepthFirst(ctx context.Context, model Model, options Options) (*Result, error) {
	started := time.Now()
	options.Workers = 1
	if options.Audit || options.PartialOrder {
		return nil, errors.New("explore: depth first there is no audit and no partial-order reduction")
	}
	s, err := newSearch(model, options)
	if err != nil {
		return nil, err
	}
	d := depthFirst{search: s, expander: s.workers[0].expander, found: make([]*Path, len(model.Properties()))}
	d.descend(ctx)
	if d.cut > 0 && s.bound == Unbounded {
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
	result.Distinct, result.Bytes, result.Frontier = d.distinct, s.bytesMax, d.waiting()
	result.judgeLast(ctx, model, &options)
	result.CollisionBound = collisionBound(d.distinct, options.WideFingerprints, s.width)
	err = result.judgeEndings(ctx, model, &options)
	result.Elapsed = time.Since(started)
	return result, err
}

// depthFirst is a search that has gone some way down.
type depthFirst struct {
	*search
	expander Expander
	frames   []*frame // on the way; those beyond depth are spare
	depth    int
	deepest  int
	distinct uint64
	found    []*Path
	cut      uint64 // states that were not expanded because they were too deep
}

// frame holds the successors of a state on the current path; those from next on are still
// to be followed.
type frame struct {
	batch *Batch
	next  int
}

// descend follows the successors until none is left or a bound is met.
func (d *depthFirst) descend(ctx context.Context) {
	d.open().batch.initial(d.expander)
	d.generated += uint64(d.frames[0].batch.count)
	const pace = 1 << 12 // states between looks at the bounds
	for step := 1; d.depth > 0 && d.bound == Unbounded; step++ {
		top := d.frames[d.depth-1]
		if top.next == top.batch.count {
			d.depth--
			continue
		}
		at := top.next
		top.next++
		group := &d.groups[top.batch.prints[at]>>groupShift]
		if _, fresh := group.table.visit(top.batch, at); !fresh {
			continue
		}
		d.distinct++
		d.deepest = max(d.deepest, d.depth)
		d.visit(top.batch.state(at))
		if step%pace == 1 || d.options.MaxStates > 0 && d.distinct >= d.options.MaxStates {
			d.look(ctx)
		}
	}
}

// open returns an empty frame, one deeper.
func (d *depthFirst) open() *frame {
	if d.depth == len(d.frames) {
		d.frames = append(d.frames, &frame{batch: newBatch(d.width, &d.options, d.canonical(0))})
	}
	f := d.frames[d.depth]
	f.next = 0
	f.batch.reset()
	d.depth++
	return f
}

// visit judges a state and goes on to its successors.
func (d *depthFirst) visit(state []uint32) {
	for i := range d.found {
		if d.found[i] == nil && d.wanted>>i&1 != 0 && d.expander.Matches(state)>>i&1 != 0 {
			d.found[i] = d.way()
			d.wanted &^= 1 << i
			if d.options.StopAtViolation && d.model.Properties()[i].Expectation == Always {
				d.bound = StoppedAtViolation
			}
		}
	}
	if d.options.MaxDepth > 0 && d.depth >= d.options.MaxDepth {
		d.cut++
		return
	}
	f := d.open()
	d.expander.Expand(state, f.batch)
	d.generated += uint64(f.batch.count)
	if f.batch.count == 0 {
		d.terminal++
	}
}

// way returns the run that led here.
func (d *depthFirst) way() *Path {
	var turns []int
	for _, f := range d.frames[:d.depth] {
		turns = append(turns, f.next-1)
	}
	return d.again(turns)
}

// waiting returns how many states were reached but not expanded: successors still to be
// followed, and states that were too deep.
func (d *depthFirst) waiting() uint64 {
	n := d.cut
	for _, f := range d.frames[:d.depth] {
		n += uint64(f.batch.count - f.next)
	}
	return n
}

// look stops the search if a bound is met.
func (d *depthFirst) look(ctx context.Context) {
	bytes := d.model.Bytes()
	for g := range d.groups {
		bytes += d.groups[g].table.bytes()
	}
	for _, f := range d.frames {
		bytes += f.batch.bytes()
	}
	d.checkBounds(ctx, Progress{Generated: d.generated, Distinct: d.distinct, Depth: d.depth, Frontier: d.waiting(), Bytes: bytes}, false)
}
