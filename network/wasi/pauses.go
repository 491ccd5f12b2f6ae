package wasi

import (
	"context"
	"time"

	"github.com/tetratelabs/wazero"
	"github.com/tetratelabs/wazero/api"

	"quorumlab/protocols/support/guest"
)

// A program that package gobuild has compiled imports the function pauseFunction from the module labModuleName.
const labModuleName, pauseFunction = "quorumlab", "pause"

// A goroutine that polls without ever blocking would keep the others from running, because nothing preempts it under
// WASI. It therefore pauses for spinPause each time that it has reached one line spinsMax times in one step.
const (
	spinsMax  = 500
	spinPause = 4 * time.Millisecond
)

// HasPausePoints implements external.PreemptibleProgram.
func (m *module) HasPausePoints() bool { return m.hasPausePoints }

// providePauses registers pause(lineAddress, lineLength), which returns for how many nanoseconds the
// calling goroutine is to sleep.
func providePauses(ctx context.Context, r wazero.Runtime) error {
	pause := api.GoFunc(func(ctx context.Context, stack []uint64) {
		p := ctx.Value(instanceKey{}).(*instance)
		stack[0] = uint64(p.pause(p.memoryAt(stack[0], min(uint64(uint32(stack[1])), lineBytesMax))))
	})
	_, err := r.NewHostModuleBuilder(labModuleName).NewFunctionBuilder().
		WithGoFunction(pause, []api.ValueType{i32, i32}, []api.ValueType{i64}).Export(pauseFunction).Instantiate(ctx)
	return err
}

// These constants limit what a program that calls pause by itself can make the host remember in one step.
const (
	lineBytesMax = 200
	pauseFuel    = 4 * callFuel
)

// pause decides for how long a goroutine pauses at a line.
func (p *instance) pause(name []byte) time.Duration {
	p.spendFuel(pauseFuel)
	line := string(name)
	earlier := p.visits[line]
	p.visits[line]++
	length := p.machine.PauseLength(p.input, line, earlier)
	if length > 0 {
		p.pauses = append(p.pauses, guest.Pause{Line: line, Length: length})
	} else if (earlier+1)%spinsMax == 0 {
		length = spinPause
	}
	return length
}
