package wasi

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"iter"
	"math/rand/v2"
	"strings"
	"time"

	"github.com/tetratelabs/wazero"
	"github.com/tetratelabs/wazero/api"
	"github.com/tetratelabs/wazero/experimental"
	"github.com/tetratelabs/wazero/imports/wasi_snapshot_preview1"
	"github.com/tetratelabs/wazero/sys"

	"quorumlab/protocols/external"
)

const wasi = wasi_snapshot_preview1.ModuleName

// module is a compiled WASI program.
type module struct {
	runtime  wazero.Runtime
	compiled wazero.CompiledModule
	// isGo: the runtime of Go lets other goroutines run during a read only if standard input is
	// non-blocking from the start. Rust and C take a read that would block for an error.
	isGo bool
}

// instance is a process of a module. It runs as a coroutine, which yields when the program waits.
type instance struct {
	streams
	resume func() (time.Duration, bool)
	stop   func()
	yield  func(wake time.Duration) bool
	fuel   api.MutableGlobal
	memory []byte

	stdin       []byte
	nonblocking bool
	random      *rand.ChaCha8
	// uptime is the monotonic clock, and skew what the node's clock shows more.
	uptime, skew time.Duration
	yields       int // in this step
	failure      string
}

const (
	// At the start of a run the real-time clock shows 2020-01-01. The monotonic one does not begin
	// at 0, for programs subtract from it.
	epoch  = 1_577_836_800 * time.Second
	booted = 24 * time.Hour
	// reading is how far the clocks move when they are read: Go's runtime spins until they do.
	reading = time.Microsecond
	// waitMost is the longest timeout that is not taken for none.
	waitMost = 10 * 365 * 24 * time.Hour
	// callFuel is the cost of a call to the host.
	callFuel = 50

	neverWaits = "never waits for input or a timer: it is still computing after 100 million calls and turns of loops"
)

// Start implements maelstrom.Program.
func (m *module) Start(seed uint64) external.Process {
	var key [32]byte
	binary.LittleEndian.PutUint64(key[:], seed)
	p := &instance{nonblocking: m.isGo, random: rand.NewChaCha8(key)}
	p.resume, p.stop = iter.Pull(func(yield func(time.Duration) bool) {
		p.yield = yield
		p.ended(p.run(m))
	})
	return p
}

// instanceKey is where functions of the host find the instance in their context.
type instanceKey struct{}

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

// ended records why the program ended, unless the host ended it and knows better.
func (p *instance) ended(err error) {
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

// Step implements maelstrom.Process.
func (p *instance) Step(in external.Input) external.Output {
	p.stdin = append(p.stdin, in.Stdin...)
	p.uptime, p.skew = max(p.uptime, in.Uptime), in.Clock-in.Uptime
	p.yields = 0
	started := p.fuel != nil
	if started {
		p.fuel.Set(external.WorkMost)
	}
	wake, _ := p.resume()
	out := p.take(wake, p.failure)
	if started && p.failure == "" {
		out.Work = external.WorkMost - int(int32(p.fuel.Get()))
	}
	return out
}

// Stop implements maelstrom.Process.
func (p *instance) Stop() { p.stop() }

// Reallocate implements experimental.LinearMemory.
func (p *instance) Reallocate(size uint64) []byte {
	if size > external.MemoryMost {
		p.failure = external.TooMuchMemory // it ends the program at its next call to the host
		return nil
	}
	if size > uint64(cap(p.memory)) {
		p.memory = append(make([]byte, 0, min(2*size, external.MemoryMost)), p.memory...)
	}
	p.memory = p.memory[:size]
	return p.memory
}

// Free implements experimental.LinearMemory.
func (p *instance) Free() { p.memory = nil }

// abort ends the program from within a function of the host; wazero recovers.
func (p *instance) abort(failure string) {
	p.failure = failure
	panic(sys.NewExitError(1))
}

// wait ends the step. wake is as in maelstrom.Output.
func (p *instance) wait(wake time.Duration) {
	if !p.yield(wake) {
		p.abort("is stopped")
	}
}

// spend takes fuel for what the host does, so that a loop around it ends as soon as any other.
func (p *instance) spend(fuel uint64) {
	if p.fuel == nil {
		return
	}
	left := int64(int32(p.fuel.Get())) - int64(fuel)
	if left < 0 {
		p.abort(neverWaits)
	}
	p.fuel.Set(uint64(left))
}

// randomGet takes an address and a length.
func (p *instance) randomGet(args []uint64) errno {
	_, _ = p.random.Read(p.at(args[0], args[1])) // it never fails
	return success
}

// at returns a part of the program's memory, at the cost of touching it.
func (p *instance) at(address, size uint64) []byte {
	if address = uint64(uint32(address)); address+size > uint64(len(p.memory)) {
		p.abort("passes an address outside its memory to WASI")
	}
	p.spend(size / 16)
	return p.memory[address : address+size]
}

// errno is the result of a function of WASI.
type errno uint64

const (
	success  errno = 0
	again    errno = 6
	badFile  errno = 8
	badValue errno = 28
	noFile   errno = 44
)

var little = binary.LittleEndian

// provideWASI gives a runtime wazero's WASI, with the functions replaced that have to do with
// time, waiting and files.
func provideWASI(ctx context.Context, r wazero.Runtime) error {
	const i32, i64 = api.ValueTypeI32, api.ValueTypeI64
	b := r.NewHostModuleBuilder(wasi)
	wasi_snapshot_preview1.NewFunctionExporter().ExportFunctions(b)
	replace := func(name string, f func(*instance, []uint64) errno, parameters ...api.ValueType) {
		b.NewFunctionBuilder().WithGoFunction(api.GoFunc(func(ctx context.Context, stack []uint64) {
			p := ctx.Value(instanceKey{}).(*instance)
			if p.failure != "" {
				p.abort(p.failure)
			}
			p.spend(callFuel)
			for i := range parameters {
				stack[i] = uint64(uint32(stack[i])) // the upper half is undefined, and no i64 is used
			}
			stack[0] = uint64(f(p, stack))
		}), parameters, []api.ValueType{i32}).Export(name)
	}
	replace("clock_time_get", (*instance).clockTimeGet, i32, i64, i32)
	replace("random_get", (*instance).randomGet, i32, i32)
	replace("fd_fdstat_get", (*instance).fdstatGet, i32, i32)
	replace("fd_fdstat_set_flags", (*instance).fdstatSetFlags, i32, i32)
	replace("fd_read", (*instance).read, i32, i32, i32, i32)
	replace("fd_write", (*instance).write, i32, i32, i32, i32)
	replace("poll_oneoff", (*instance).poll, i32, i32, i32, i32)
	replace("fd_prestat_get", (*instance).prestatGet, i32, i32)
	replace("fd_prestat_dir_name", (*instance).prestatName, i32, i32, i32)
	replace("path_open", (*instance).open, i32, i32, i32, i32, i32, i64, i64, i32, i32)
	always := func(e errno) func(*instance, []uint64) errno { return func(*instance, []uint64) errno { return e } }
	replace("path_filestat_get", always(noFile), i32, i32, i32, i32, i32)
	replace("path_create_directory", always(success), i32, i32, i32)
	replace("fd_close", always(success), i32)
	replace("fd_sync", always(success), i32)
	replace("sched_yield", func(p *instance, _ []uint64) errno {
		p.yields++
		return success
	})
	_, err := b.Instantiate(ctx)
	return err
}

// origin returns what a clock shows at uptime 0.
func (p *instance) origin(clock uint64) time.Duration {
	if clock == 0 {
		return epoch + p.skew
	}
	return booted
}

// clockTimeGet takes a clock, a precision, and the address of the result.
func (p *instance) clockTimeGet(args []uint64) errno {
	p.uptime += reading
	little.PutUint64(p.at(args[2], 8), uint64(p.origin(args[0])+p.uptime))
	return success
}

// The files. The root folder is always empty, and whatever a program creates in it is its log:
// many programs write one under /tmp, and give up if they cannot.
const (
	stdin, stdout, stderr, root, created = 0, 1, 2, 3, 4

	nonblock = 4 // among the flags of a file
)

// prestatGet takes a file and the address of its kind and the length of its name.
func (p *instance) prestatGet(args []uint64) errno {
	if args[0] != root {
		return badFile
	}
	copy(p.at(args[1], 8), "\x00\x00\x00\x00\x01\x00\x00\x00")
	return success
}

// prestatName takes the root folder and the address of its name.
func (p *instance) prestatName(args []uint64) errno {
	copy(p.at(args[1], 1), "/")
	return success
}

// open takes, among others, its flags as the fifth argument and the address of the result as the last.
func (p *instance) open(args []uint64) errno {
	if create := args[4]&1 != 0; !create {
		return noFile
	}
	little.PutUint32(p.at(args[8], 4), created)
	return success
}

// fdstatGet takes a file and the address of its type, flags and rights. It describes a pipe.
func (p *instance) fdstatGet(args []uint64) errno {
	if args[0] > created {
		return badFile
	}
	const readWriteAndPoll = 1<<1 | 1<<3 | 1<<6 | 1<<27
	stat := p.at(args[1], 24)
	clear(stat)
	if args[0] == stdin && p.nonblocking {
		stat[2] = nonblock
	}
	little.PutUint64(stat[8:], readWriteAndPoll)
	return success
}

// fdstatSetFlags takes a file and its flags.
func (p *instance) fdstatSetFlags(args []uint64) errno {
	if args[0] == stdin {
		p.nonblocking = args[1]&nonblock != 0
	}
	return success
}

// transfer calls move with each buffer of a read or a write, and stores how many bytes it moved.
// The arguments are a file, the address and the number of buffers, and the address of the result.
func (p *instance) transfer(args []uint64, move func(buffer []byte) int) errno {
	moved := 0
	for list := p.at(args[1], 8*args[2]); len(list) > 0; list = list[8:] {
		moved += move(p.at(uint64(little.Uint32(list)), uint64(little.Uint32(list[4:]))))
	}
	little.PutUint32(p.at(args[3], 4), uint32(moved))
	return success
}

func (p *instance) read(args []uint64) errno {
	if args[0] != stdin {
		return badFile
	}
	for len(p.stdin) == 0 {
		if p.nonblocking {
			return again
		}
		p.wait(0)
	}
	return p.transfer(args, func(buffer []byte) int {
		n := copy(buffer, p.stdin)
		p.stdin = p.stdin[n:]
		return n
	})
}

func (p *instance) write(args []uint64) errno {
	if args[0] != stdout && args[0] != stderr && args[0] != created {
		return badFile
	}
	return p.transfer(args, func(buffer []byte) int {
		if args[0] != stdout {
			p.log(buffer)
		} else if !p.print(buffer) {
			p.abort(external.TooMuchOutput)
		}
		return len(buffer)
	})
}

// poll takes the addresses of subscriptions and of events, their number, and the address of the
// number of events. It waits until one of them is due.
func (p *instance) poll(args []uint64) errno {
	const subscriptionSize, eventSize, clock, readable = 48, 32, 0, 1
	if args[2] == 0 {
		return badValue
	}
	called := p.uptime
	for {
		due, wake := uint64(0), time.Duration(0)
		for i := range args[2] {
			s := p.at(args[0]+i*subscriptionSize, subscriptionSize)
			switch kind := s[8]; {
			case kind == readable && len(p.stdin) == 0:
				continue
			case kind == clock:
				if at := p.deadline(s, called); at > p.uptime {
					if at < waitMost && (wake == 0 || at < wake) {
						wake = at
					}
					continue
				}
			}
			var event [eventSize]byte
			copy(event[:8], s) // the program's own word
			event[10] = s[8]
			little.PutUint64(event[16:], uint64(len(p.stdin)))
			copy(p.at(args[1]+due*eventSize, eventSize), event[:])
			due++
		}
		if due > 0 {
			little.PutUint32(p.at(args[3], 4), uint32(due))
			return success
		}
		p.wait(wake)
	}
}

// deadline returns the uptime at which the subscription to a clock is due.
func (p *instance) deadline(subscription []byte, called time.Duration) time.Duration {
	timeout := time.Duration(min(little.Uint64(subscription[24:]), uint64(epoch+2*waitMost)))
	if absolute := subscription[40]&1 != 0; absolute {
		return timeout - p.origin(uint64(little.Uint32(subscription[16:])))
	}
	return called + timeout
}
