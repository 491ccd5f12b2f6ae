package adapter

import (
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/codec"
)

// origin holds what is needed to create a node again as it was before its first input.
type origin struct {
	library *adapted
	config  protocols.Config
	initial *node
}

// newEnv returns an Env with a new Server.
func (o *origin) newEnv() *Env {
	env := &Env{Config: o.config.ReadParameters(nil), library: o.library, self: o.config.Self}
	o.library.active.Run(env.self, 0, func() { env.server = o.library.NewServer(env) })
	return env
}

// input is an event that a node has handled. The inputs of a node and its copies form a tree, whose
// root has no event. Only the field running ever changes.
type input struct {
	origin   *origin
	previous *input
	// number counts the inputs from 1.
	number int
	now    time.Duration
	event  protocols.Event
	output protocols.Effects
	// running holds a Server that has handled the inputs up to this one, until a copy takes it.
	running atomic.Pointer[Env]
}

// path returns the inputs from the first up to i.
func (i *input) path() (path []*input) {
	for ; i.previous != nil; i = i.previous {
		path = append(path, i)
	}
	slices.Reverse(path)
	return path
}

// takeEnv returns a Server that has handled the inputs up to i, for the caller's exclusive use. It
// panics with a protocols.NondeterminismError if a replay gives other output than was recorded.
func (i *input) takeEnv() *Env {
	if env := i.running.Swap(nil); env != nil {
		return env
	}
	r, path := i.origin.newReplay(), i.path()
	for at, recorded := range path {
		r.step(recorded)
		if !slices.EqualFunc(r.output, recorded.output, isSameEffect) {
			panic(explainNondeterminism(path[:at+1], r.output))
		}
	}
	return r.env
}

// isSameEffect reports whether two effects are equal.
func isSameEffect(a, b protocols.Effect) bool { return codec.Equal(a, b) }

// replay is a new Server to which recorded inputs are given.
type replay struct {
	env  *Env
	node *node
	// output is the output of the latest input.
	output protocols.Effects
}

// newReplay returns a replay that has had no input.
func (o *origin) newReplay() *replay {
	return &replay{env: o.newEnv(), node: storeCodec.Clone(o.initial).(*node)}
}

// step gives the Server its next input. That input has been handled once before, so a panic proves that
// the Server is not deterministic.
func (r *replay) step(next *input) {
	defer func() {
		if value := recover(); value != nil {
			path := next.path()
			panic(protocols.NondeterminismError(fmt.Sprintf("two results of %s: first it returned, and in a replay it panicked with `%.200v`. %s",
				describeInput(path, len(path)-1), value, usualCauses)))
		}
	}()
	r.output = r.output[:0]
	r.env.step(r.node, next.now, next.event, &r.output)
}

// usualCauses is the advice for a Server that is not deterministic.
const usualCauses = "Look for the order of a map, a random number, the real time or a package variable"

// explainNondeterminism returns the error for a replay of path whose last input had the given output.
func explainNondeterminism(path []*input, output protocols.Effects) protocols.NondeterminismError {
	recorded, at := path[len(path)-1].output, 0
	for at < min(len(recorded), len(output)) && isSameEffect(recorded[at], output[at]) {
		at++
	}
	advice := usualCauses
	if isReordering(payloadOf(recorded[at:]), payloadOf(output[at:])) {
		advice = "Both have the same bytes in another order, so look for a map that is encoded without sorting. " +
			"For protobuf, use proto.MarshalOptions{Deterministic: true}.Marshal"
	}
	return protocols.NondeterminismError(fmt.Sprintf("two results of %s: first it %s, and in a replay it %s. %s. %s",
		describeInput(path, len(path)-1), describeOutput(recorded[at:]), describeOutput(output[at:]), findDivergingField(path), advice))
}

// payloadOf returns the bytes that the first of some effects sends or writes, or nil.
func payloadOf(effects protocols.Effects) []byte {
	if len(effects) == 0 {
		return nil
	}
	switch effect := effects[0].(type) {
	case protocols.Send:
		return effect.Message.(opaqueMessage).Data
	case protocols.Persist:
		return effect.Writes[0].(protocols.Append).Record.(opaqueRecord).Data
	}
	return nil
}

// isReordering reports whether a and b differ, but only in the order of their bytes.
func isReordering(a, b []byte) bool {
	return !slices.Equal(a, b) && slices.Equal(slices.Sorted(slices.Values(a)), slices.Sorted(slices.Values(b)))
}

// explainDifferentMemory returns the error for a replay up to last that gave the same output, but left
// the Server with other memory.
func explainDifferentMemory(last *input) protocols.NondeterminismError {
	return protocols.NondeterminismError("the same inputs gave two different states. " + findDivergingField(last.path()) +
		". If a field has no effect, list it in Library.IgnoredFields as Type.field, with the struct type that declares it")
}

// divergenceAttempts is the number of pairs of replays that are compared. One pair may agree by chance.
const divergenceAttempts = 8

// findDivergingField replays path to two Servers side by side, and says where their memory first
// differs. That is often long before the output does.
func findDivergingField(path []*input) (finding string) {
	finding = "No field of the Server was found to differ"
	for attempt := 0; attempt < divergenceAttempts && len(path) > 0; attempt++ {
		origin := path[0].origin
		a, b := origin.newReplay(), origin.newReplay()
		for at, next := range path {
			a.step(next)
			b.step(next)
			if field := origin.library.hasher.firstDifference(a.env.server, b.env.server); field != "" {
				finding = fmt.Sprintf("The field %s first differs after %s", field, describeInput(path, at))
				path = path[:at] // Later attempts look for an earlier difference.
				break
			}
		}
	}
	return finding
}

// describeInput names the input path[at] for an error message.
func describeInput(path []*input, at int) string {
	what := fmt.Sprintf("%T", path[at].event)
	switch event := path[at].event.(type) {
	case protocols.Recovered:
		return "Start"
	case protocols.Received:
		what = fmt.Sprintf("%s from node %d", protocols.MessageType(event.Message), event.From)
	case protocols.TimerFired:
		what = event.Timer.Name
	case protocols.Requested:
		what = "a client's request"
	case protocols.Persisted:
		what = "the end of an fsync, which releases the output that Env.Append has held back"
	}
	return fmt.Sprintf("input %d after Start (%s, at %v)", at, what, path[at].now.Round(time.Millisecond))
}

// describeOutput describes the first of some effects for an error message.
func describeOutput(effects protocols.Effects) string {
	if len(effects) == 0 {
		return "did nothing more"
	}
	switch effect := effects[0].(type) {
	case protocols.Send:
		return fmt.Sprintf("sent `%.200s` to node %d", effect.Message.(opaqueMessage).Describe(), effect.To)
	case protocols.Persist:
		return fmt.Sprintf("wrote `%.200s`", effect.Writes[0].(protocols.Append).Record.(opaqueRecord).Describe())
	case protocols.Note:
		if effect.Kind == logNote {
			return fmt.Sprintf("logged `%.200s`", effect.Text)
		}
	}
	return fmt.Sprintf("produced %.200s", storeCodec.AppendJSON(nil, effects[0]))
}
