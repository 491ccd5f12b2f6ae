package clustercmd

import (
	"context"
	"errors"
	"syscall"

	"github.com/spf13/cobra"

	"quorumlab/checker/nodetrace"
	"quorumlab/network/server"
	"quorumlab/network/server/nodeconfig"
	"quorumlab/protocols"
	"quorumlab/protocols/support/hint"
	"quorumlab/scenarios/cluster/supervisor"
	"quorumlab/sim/trace"
	"quorumlab/tui/command/internal/cli"
)

// serveFlags holds the flags that the lab adds to `serve`.
type serveFlags struct {
	traceFile string
	mutant    string
	// followStdin makes the node read faults to inject from its standard input. The process that
	// supervises a local cluster sets it.
	followStdin bool
}

// newServe returns the command `serve`, with traces, mutants and injected faults.
func newServe(a *app) *cobra.Command {
	var flags serveFlags
	cmd := a.server.NewServe(func(ctx context.Context, protocol protocols.Protocol, config *nodeconfig.Config, options ...server.Option) error {
		if flags.mutant != "" {
			mutant, err := a.Catalog.Mutant(flags.mutant)
			if err != nil {
				return err
			}
			options = append(options, server.WithMutant(mutant))
		}
		if flags.traceFile != "" {
			options = append(options, a.traceOption(config, flags))
		}
		if flags.followStdin {
			injector := supervisor.NewInjector()
			ctx = untilReturns(ctx, func() { injector.Follow(a.In) })
			options = append(options, server.WithFaultInjector(injector))
		}
		err := server.Run(ctx, protocol, config, options...)
		if flags.followStdin && (errors.Is(err, syscall.EIO) || errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT)) {
			return &cli.ExitError{Code: supervisor.ExitDiskError, Err: err}
		}
		return err
	})
	f := cmd.Flags()
	f.StringVar(&flags.traceFile, "trace", "", "append every step of the node to a `file`, for quorumlab replay")
	f.StringVar(&flags.mutant, "mutant", "", "run the node as this `mutant`, which has one known bug")
	f.BoolVar(&flags.followStdin, "follow-stdin", false, "read faults from the standard input, and stop when it ends")
	f.MarkHidden("follow-stdin")
	return cmd
}

// traceOption returns the server option that records every event of the node, across its restarts,
// in the file of --trace.
func (a *app) traceOption(config *nodeconfig.Config, flags serveFlags) server.Option {
	return server.WithRecorder(func(incarnation server.Incarnation) (server.Recorder, error) {
		codec, err := nodetrace.NewCodec(a.Catalog)
		if err != nil {
			return nil, cli.InternalError(err)
		}
		recording, err := nodetrace.StartRecording(flags.traceFile, codec, trace.Live{
			Cluster: config.Cluster, Protocol: config.Protocol, Tick: config.Tick, Self: incarnation.Self, Nodes: incarnation.Nodes,
			Members: incarnation.Members, Machine: incarnation.Machine, Parameters: incarnation.Parameters,
		}, flags.mutant)
		return recording, cli.FileError(flags.traceFile, err)
	})
}

// untilReturns calls f in a new goroutine, and returns a copy of ctx that is canceled when f returns.
func untilReturns(ctx context.Context, f func()) context.Context {
	ctx, cancel := context.WithCancel(ctx)
	go func() {
		defer cancel()
		f()
	}()
	return ctx
}

// configuredProtocol returns the protocol that a configuration names.
func (a *app) configuredProtocol(config *nodeconfig.Config) (protocols.Protocol, error) {
	protocol, err := a.Catalog.Lookup(config.Protocol)
	if err != nil {
		err = config.ErrorAt("$.protocol", hint.For(config.Protocol, a.Catalog.ServableNames()), "there is no protocol %q", config.Protocol)
	} else if protocol.Lab.Service != nil {
		err = config.ErrorAt("$.protocol", "the simulator and `check` can run it", "%s has requests of its own, which the clients of a real cluster cannot send", config.Protocol)
	}
	return protocol, err
}
