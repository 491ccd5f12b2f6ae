package wasi

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"iter"
	"math/rand/v2"
	"strings"
	"sync"
	"time"

	"github.com/tetratelabs/wazero"
	"github.com/tetratelabs/wazero/api"
	"github.com/tetratelabs/wazero/experimental"
	"github.com/tetratelabs/wazero/imports/wasi_snapshot_preview1"
	"github.com/tetratelabs/wazero/sys"

	"quorumlab/protocols/external"
	"quorumlab/protocols/external/errno"
	"quorumlab/protocols/support/guest"
)

// wasiModuleName is the module from which programs import the functions of WASI.
const wasiModuleName = wasi_snapshot_preview1.ModuleName

// module is a compiled WASI program.
type module struct {
	runtime  wazero.Runtime
	compiled wazero.CompiledModule
	// isGo is true if the Go compiler built the module. A Go program needs a non-blocking standard
	// input, or else a read would stop all its goroutines. Rust and C programs need a blocking one.
	isGo bool
	// hasPausePoints is true if package gobuild built the module.
	hasPausePoints bool
}

// instance is a running WASI module. It implements external.Process as a coroutine that yields
// whenever the program waits.
type instance struct {
	outputBuffers
	// resume runs the program until it next waits, and returns the uptime at which it wants to run
	// again. stop ends the program.
	resume func() (time.Duration, bool)
	stop   func()
	// yield suspends the program until the next call of resume.
	yield func(wake time.Duration) bool
	// fuel is the WebAssembly global that holds the program's remaining budget of work.
	fuel   api.MutableGlobal
	memory []byte

	machine external.Machine
	// descriptors holds the open descriptors by number, with nil for the free numbers.
	descriptors []*descriptor
	stdin       []byte
	random      *rand.ChaCha8
	// uptime is the simulated time since the program started. skew is the node's wall clock minus
	// uptime.
	uptime, skew time.Duration
	// yields counts the program's calls of the WASI function sched_yield since the simulator last
	// resumed the program.
	yields int
	// input is the input of the current step. visits counts how often it has reached each pause point, and pauses
	// lists the pauses that it has begun.
	input  external.Input
	visits map[string]int
	pauses []guest.Pause
	// failure says why the program has ended or must be aborted. It is "" until then.
	failure string
}

const (
	// epoch is the date that a program's real-time clock shows at the start of a simulation:
	// 2020-01-01, as time since 1970.
	epoch = 1_577_836_800 * time.Second
	// monotonicStart is the monotonic clock at the start of a process. It is not 0, because
	// programs subtract durations from it.
	monotonicStart = 24 * time.Hour
	// clockReadTime is how far each reading advances the clocks. Go's runtime spins until they move.
	clockReadTime = time.Microsecond
	// maxTimeout is the latest deadline, as time since a program's start, that is honored. A later
	// one counts as infinite.
	maxTimeout = 10 * 365 * 24 * time.Hour
	// callFuel is how much one WASI call takes from the program's budget of work, in which a loop
	// iteration costs 1.
	callFuel = 50
)

// These texts say why the simulator has stopped a user's program that exceeded a limit.
const (
	neverWaits    = "never waits for input or a timer: it is still computing after 100 million calls and loop iterations"
	tooMuchOutput = "floods its output: it writes more than 16 MiB at once"
	tooMuchMemory = "grows without bound: it needs more than %d MiB of memory"
)

// Start creates an instance of the module on a simulated machine. The program begins to run at
// the first call of Step.
func (m *module) Start(machine external.Machine) external.Process {
	var key [32]byte
	binary.LittleEndian.PutUint64(key[:], machine.Seed)
	p := &instance{machine: machine, random: rand.NewChaCha8(key), visits: map[string]int{}}
	p.openStandardDescriptors(m.isGo)
	p.resume, p.stop = iter.Pull(func(yield func(time.Duration) bool) {
		p.yield = yield
		p.recordExit(p.run(m))
	})
	return p
}

// instanceKey is the context key under which host functions find the calling instance.
type instanceKey struct{}

// run executes a user's WebAssembly program. It instantiates the compiled module m, calls the
// module's entry point _start, and returns when the program ends.
func (p *instance) run(m *module) error {
	ctx := context.WithValue(context.Background(), instanceKey{}, p)
	ctx = experimental.WithMemoryAllocator(ctx, experimental.MemoryAllocatorFunc(func(_, _ uint64) experimental.LinearMemory { return p }))
	config := wazero.NewModuleConfig().WithName("").WithArgs("node").WithStartFunctions()
	running, err := m.runtime.InstantiateModule(ctx, m.compiled, config)
	if err != nil {
		return err
	}
	defer running.Close(ctx)
	p.fuel = running.ExportedGlobal(fuelName).(api.MutableGlobal)
	_, err = running.ExportedFunction("_start").Call(ctx)
	return err
}

// recordExit records why the WebAssembly program has ended, such as "exits with code 1", unless a
// reason is recorded already. err is the error with which the program's execution returned, or nil.
func (p *instance) recordExit(err error) {
	exit, exits := errors.AsType[*sys.ExitError](err)
	switch {
	case p.failure != "":
	case err == nil:
		p.failure = "exits with code 0"
	case exits:
		p.failure = fmt.Sprintf("exits with code %d", exit.ExitCode())
	case p.fuel != nil && int32(p.fuel.Get()) < 0:
		if p.failure = neverWaits; p.yields > 1000 {
			p.failure += " (it yields in a loop, as Go does under WASI after signal.Notify)"
		}
	default:
		first, _, _ := strings.Cut(err.Error(), "\n")
		p.failure = "traps (" + strings.TrimPrefix(first, "wasm error: ") + ")"
	}
}

// Step gives the program its input and the simulated time, runs it until it waits again, and
// returns its output.
func (p *instance) Step(in external.Input) external.Output {
	p.stdin = append(p.stdin, in.Stdin...)
	p.uptime, p.skew = max(p.uptime, in.Uptime), in.Clock-in.Uptime
	p.yields, p.input, p.pauses = 0, in, nil
	clear(p.visits)
	started := p.fuel != nil
	if started {
		p.fuel.Set(external.MaxWork)
	}
	wake, _ := p.resume()
	out := p.takeOutput(wake, p.failure)
	out.Pauses = p.pauses
	if started && p.failure == "" {
		out.Work = external.MaxWork - int(int32(p.fuel.Get()))
	}
	return out
}

// Stop ends the program and releases its coroutine.
func (p *instance) Stop() { p.stop() }

// Reallocate grows the WebAssembly program's linear memory to the given size in bytes. The runtime,
// wazero, calls it. If the size exceeds the memory limit, Reallocate records that the program has
// failed, and returns nil.
func (p *instance) Reallocate(size uint64) []byte {
	if limit := cmp.Or(p.machine.MemoryMax, guest.MaxMemory); size > uint64(limit) {
		p.failure = fmt.Sprintf(tooMuchMemory, limit>>20) // The program is aborted at its next call to the host.
		if p.memory != nil {                              // wazero cannot do without the initial memory, which is known to fit guest.MaxMemory.
			return nil
		}
	}
	if p.memory == nil {
		if used, ok := usedMemories.Get().(*[]byte); ok {
			p.memory = (*used)[:0]
		}
	}
	if size > uint64(cap(p.memory)) {
		p.memory = append(make([]byte, 0, min(2*size, guest.MaxMemory)), p.memory...)
	} else {
		clear(p.memory[len(p.memory):size])
	}
	p.memory = p.memory[:size]
	return p.memory
}

// usedMemories holds the linear memories of programs that have ended. Clearing one takes much less
// time than the page faults of a new one.
var usedMemories sync.Pool

// Free releases the program's linear memory, on behalf of wazero.
func (p *instance) Free() {
	usedMemories.Put(new(p.memory))
	p.memory = nil
}

// abort ends the program from within a WASI call, and records failure as the reason. It does so by
// a panic, which the WebAssembly runtime (wazero) recovers.
func (p *instance) abort(failure string) {
	p.failure = failure
	panic(sys.NewExitError(1))
}

// wait suspends the program until the simulator next resumes it. wakeAt is the time since the
// program's start at which it wants to run again, or 0 if it waits only for input.
func (p *instance) wait(wakeAt time.Duration) {
	if !p.yield(wakeAt) {
		p.abort("is stopped")
	}
}

// spendFuel deducts cost from the program's budget of work, and aborts the program when the budget
// runs out. WASI calls are charged in this way so that an endless loop of them is stopped as
// quickly as a loop that only computes.
func (p *instance) spendFuel(cost uint64) {
	if p.fuel == nil {
		return
	}
	left := int64(int32(p.fuel.Get())) - int64(cost)
	if left < 0 {
		p.abort(neverWaits)
	}
	p.fuel.Set(uint64(left))
}

// randomGet implements WASI's random_get(address, length). It fills the program's buffer from a
// seeded generator, so that simulations are repeatable.
func (p *instance) randomGet(args []uint64) errno.Code {
	_, _ = p.random.Read(p.memoryAt(args[0], args[1])) // ChaCha8.Read never fails.
	return errno.Success
}

// memoryAt returns a slice of the program's memory, and deducts a cost for its size from the
// program's budget of work. It aborts the program if the range is out of bounds.
func (p *instance) memoryAt(address, size uint64) []byte {
	if address = uint64(uint32(address)); address+size > uint64(len(p.memory)) {
		p.abort("passes an address outside its memory to WASI")
	}
	p.spendFuel(size / 16)
	return p.memory[address : address+size]
}

// littleEndian is the byte order of a WebAssembly program's memory.
var littleEndian = binary.LittleEndian

// i32 and i64 are the types of the parameters of WASI's functions.
const i32, i64 = api.ValueTypeI32, api.ValueTypeI64

// systemCall implements a function of WASI for the calling instance.
type systemCall func(p *instance, args []uint64) errno.Code

// replacer registers a system call under its name in WASI, with the types of its parameters.
type replacer func(name string, f systemCall, parameters ...api.ValueType)

// provideWASI registers wazero's WASI module in a runtime, with deterministic replacements for the
// functions that involve time, randomness, waiting, files or sockets.
func provideWASI(ctx context.Context, r wazero.Runtime) error {
	b := r.NewHostModuleBuilder(wasiModuleName)
	wasi_snapshot_preview1.NewFunctionExporter().ExportFunctions(b)
	replace := func(name string, f systemCall, parameters ...api.ValueType) {
		b.NewFunctionBuilder().WithGoFunction(api.GoFunc(func(ctx context.Context, stack []uint64) {
			p := ctx.Value(instanceKey{}).(*instance)
			if p.failure != "" {
				p.abort(p.failure)
			}
			p.spendFuel(callFuel)
			for i, parameter := range parameters {
				if parameter == i32 {
					stack[i] = uint64(uint32(stack[i])) // The upper half is undefined.
				}
			}
			stack[0] = uint64(f(p, stack))
		}), parameters, []api.ValueType{i32}).Export(name)
	}
	replace("clock_time_get", (*instance).clockTimeGet, i32, i64, i32)
	replace("random_get", (*instance).randomGet, i32, i32)
	replace("poll_oneoff", (*instance).poll, i32, i32, i32, i32)
	provideDescriptors(replace)
	provideFiles(replace)
	provideSockets(replace)
	replace("sched_yield", func(p *instance, _ []uint64) errno.Code {
		p.yields++
		return errno.Success
	})
	_, err := b.Instantiate(ctx)
	return err
}

// clockOrigin returns the reading of a WASI clock at uptime 0. Clock 0 is the real-time clock, and
// all others are monotonic.
func (p *instance) clockOrigin(clock uint64) time.Duration {
	if clock == 0 {
		return epoch + p.skew
	}
	return monotonicStart
}

// clockTimeGet implements WASI's clock_time_get(clock, precision, resultAddress). It gives the
// program the simulated time.
func (p *instance) clockTimeGet(args []uint64) errno.Code {
	p.uptime += clockReadTime
	littleEndian.PutUint64(p.memoryAt(args[2], 8), uint64(p.clockOrigin(args[0])+p.uptime))
	return errno.Success
}

// poll implements WASI's poll_oneoff(subscriptions, events, count, resultAddress). It suspends the
// program until at least one subscription is ready.
func (p *instance) poll(args []uint64) errno.Code {
	const subscriptionSize, eventSize, clock, readable, writable = 48, 32, 0, 1, 2
	if args[2] == 0 {
		return errno.Invalid
	}
	called := p.uptime
	for {
		due, wake := uint64(0), time.Duration(0)
		for i := range args[2] {
			s := p.memoryAt(args[0]+i*subscriptionSize, subscriptionSize)
			switch kind, d := s[8], p.descriptor(uint64(littleEndian.Uint32(s[16:]))); {
			case kind == readable && d != nil && !d.CanRead(), kind == writable && d != nil && !d.CanWrite():
				continue
			case kind == clock:
				if at := p.deadline(s, called); at > p.uptime {
					if at < maxTimeout && (wake == 0 || at < wake) {
						wake = at
					}
					continue
				}
			}
			var event [eventSize]byte
			copy(event[:8], s) // the subscription's userdata
			event[10] = s[8]
			littleEndian.PutUint64(event[16:], uint64(max(1, len(p.stdin)))) // The number of ready bytes is only a hint.
			copy(p.memoryAt(args[1]+due*eventSize, eventSize), event[:])
			due++
		}
		if due > 0 {
			littleEndian.PutUint32(p.memoryAt(args[3], 4), uint32(due))
			return errno.Success
		}
		p.wait(wake)
	}
}

// deadline returns when a clock subscription of WASI's poll_oneoff expires. callTime is when the
// program called poll_oneoff. Both are times since the program's start.
func (p *instance) deadline(subscription []byte, callTime time.Duration) time.Duration {
	timeout := time.Duration(min(littleEndian.Uint64(subscription[24:]), uint64(epoch+2*maxTimeout)))
	if absolute := subscription[40]&1 != 0; absolute {
		return timeout - p.clockOrigin(uint64(littleEndian.Uint32(subscription[16:])))
	}
	return callTime + timeout
}
