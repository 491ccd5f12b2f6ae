package linearizability

import (
	"iter"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"

	"quorumlab/checker/verdict"
)

// The first turns are short, so that an easy violation is found soon. Later ones are longer, so that
// a search finds its tables in the processor's cache.
const firstTurnSteps, longestTurnSteps = 14_000, 1_000_000

// pausedSearch is a search that runs as a coroutine, until its budget is used up.
type pausedSearch struct {
	*budget
	resume func() (_ struct{}, isPaused bool)
	stop   func()
}

// decide returns a violated object, or else the first undecided one, or else nil. In each round, every
// undecided object gets a turn, so that one that is hard to decide does not hide a violation in another.
// The turns of a round do not affect each other, so the result is the same with any number of processors.
func (m *machine[S, I, O]) decide(objects []*object[S, I, O]) *object[S, I, O] {
	workers, undecided := min(runtime.GOMAXPROCS(0), len(objects)), slices.Clone(objects)
	defer func() { forEach(workers, undecided, func(o *object[S, I, O]) bool { o.stopSearches(); return true }) }()
	for steps := int64(firstTurnSteps); len(undecided) > 0 && !m.isExhausted(); steps = min(steps+steps/4, longestTurnSteps) {
		var spent atomic.Int64
		share := min(steps*stepCost, m.remaining/int64(len(undecided))+1)
		forEach(workers, undecided, func(o *object[S, I, O]) bool {
			before := o.spent
			m.takeTurn(o, share)
			spent.Add(o.spent - before)
			return o.status != verdict.Violated
		})
		if i := slices.IndexFunc(undecided, func(o *object[S, I, O]) bool { return o.status == verdict.Violated }); i >= 0 {
			return undecided[i]
		}
		m.remaining -= spent.Load()
		undecided = slices.DeleteFunc(undecided, func(o *object[S, I, O]) bool { return o.status == verdict.Holds })
	}
	if len(undecided) > 0 {
		return undecided[0]
	}
	return nil
}

// takeTurn lets the two strategies spend a share of the budget, unless one of them decides o. The plain one
// gets most of it, so that a history in which pruning gains nothing takes only a sixth longer.
func (m *machine[S, I, O]) takeTurn(o *object[S, I, O], share int64) {
	for i, part := range [...]int64{share - share/7, share / 7} {
		if o.searches[i] == nil {
			o.searches[i] = m.startSearch(o, i == 1)
		}
		s := o.searches[i]
		s.remaining, o.spent = s.remaining+part, o.spent+part
		if s.resume(); o.status != verdict.Unknown {
			o.spent -= s.remaining
			o.stopSearches()
			return
		}
	}
}

// startSearch returns a search that has no steps yet. If it decides, it writes the verdict to o.
func (m *machine[S, I, O]) startSearch(o *object[S, I, O], prunes bool) *pausedSearch {
	b := &budget{ctx: m.ctx}
	resume, stop := iter.Pull(func(wait func(struct{}) bool) {
		b.wait = wait
		s := search[S, I, O]{budget: b, model: m.model, prunes: prunes}
		if status := s.run([]S{m.model.Initial}, o.ops); status != verdict.Unknown {
			o.status, o.furthest = status, s.furthest
		}
	})
	return &pausedSearch{b, resume, stop}
}

func (o *object[S, I, O]) stopSearches() {
	for i, s := range o.searches {
		if o.searches[i] = nil; s != nil {
			s.stop()
		}
	}
}

// forEach calls do for the items in their order, and begins no further call once one has returned false. A
// panic or runtime.Goexit in do is passed on. The caller is either the only worker or none, because it may be
// locked to its thread, and then cannot share a coroutine with others.
func forEach[T any](workers int, items []T, do func(T) bool) {
	var next atomic.Int64
	work := func() {
		for i := next.Add(1) - 1; i < int64(len(items)) && do(items[i]); i = next.Add(1) - 1 {
		}
	}
	if workers == 1 {
		work()
		return
	}
	var group sync.WaitGroup
	var panicked atomic.Pointer[any]
	for range min(workers, len(items)) {
		group.Go(func() {
			hasReturned := false
			defer func() {
				if next.Store(int64(len(items))); !hasReturned {
					panicked.Store(new(recover()))
				}
			}()
			work()
			hasReturned = true
		})
	}
	group.Wait()
	if value := panicked.Load(); value != nil && *value == nil {
		runtime.Goexit()
	} else if value != nil {
		panic(*value)
	}
}
