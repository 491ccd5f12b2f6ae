package clustercmd

import (
	"context"
	"fmt"
	"io"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"quorumlab/checker/recorded"
	"quorumlab/network/tcp"
	"quorumlab/network/wal"
	"quorumlab/protocols"
	"quorumlab/scenarios/cluster/supervisor"
	"quorumlab/sim/trace"
	"quorumlab/tui/command/internal/cli"
)

// serveOptions are a node's settings besides its configuration: they are for the
// laboratory, not for nodes that people rely on.
type serveOptions struct {
	trace  string
	mutant string
	follow bool
	// injector injects the supervisor's faults; nil if no supervisor is followed.
	injector *supervisor.Injector
}

func (o *serveOptions) add(cmd *cobra.Command) {
	f := cmd.Flags()
	f.StringVar(&o.trace, "trace", "", "append everything that the node handles and does to a `file`, which `replay` executes again")
	f.StringVar(&o.mutant, "mutant", "", "run the node as this `mutant`, with one known error")
	f.BoolVar(&o.follow, "follow-stdin", false, "take faults from the standard input, and stop when it ends")
	f.MarkHidden("follow-stdin")
}

// following returns a context that ends when the supervisor does; until then its faults are
// injected.
func (o *serveOptions) following(ctx context.Context, faults io.Reader) context.Context {
	ctx, cancel := context.WithCancel(ctx)
	o.injector = supervisor.NewInjector()
	go func() {
		o.injector.Follow(faults)
		cancel()
	}()
	return ctx
}

// suffer exposes a node to the faults its supervisor injects.
func (o *serveOptions) suffer(driver *tcp.Config, disk *wal.Options) {
	if o.injector == nil {
		return
	}
	driver.Clock = o.injector.Clock
	driver.Observe = append(driver.Observe, func(tcp.Step) { o.injector.Step() })
	disk.BeforeForce, disk.FS = o.injector.BeforeForce, o.injector.FS()
	forced := disk.Forced
	disk.Forced = func(took time.Duration) {
		o.injector.AfterForce()
		forced(took)
	}
}

// nodeTraceName is the trace file that a supervised node writes in its folder.
const NodeTraceName = "trace.jsonl"

// traced returns the arguments that make a node write a trace into its folder.
func Traced(dir string, id protocols.NodeID) []string {
	return []string{"--trace", filepath.Join(dir, fmt.Sprintf("n%d", id), NodeTraceName)}
}

// record writes a driver's steps to a trace, before they take effect.
func (s *server) record(driver *tcp.Config, life trace.Live) error {
	recording, err := recorded.StartRecording(s.options.trace, driver.Codec, life, s.options.mutant)
	if err != nil {
		return cli.FileError(s.options.trace, err)
	}
	s.life = append(s.life, recording) // behind the driver, which is closed first
	driver.Observe = append([]func(tcp.Step){func(step tcp.Step) {
		recording.Observe(step.At, step.Now, step.Event, step.Effects)
	}}, driver.Observe...)
	return nil
}
