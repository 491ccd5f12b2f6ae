package main

import (
	"bytes"
	"strings"
	"testing"

	"quorumlab/tui/command/internal/cli"
)

func TestOnlyTheOperatorsCommandsExist(t *testing.T) {
	for line, want := range map[string]int{
		"--version": 0, "serve --help": 0, "cluster export --help": 0, "data log --help": 0, "kv get --help": 0,
		"run cap-partition": cli.ExitUsage, "cluster up": cli.ExitUsage, "serve --mutant zab-ack-before-durable": cli.ExitUsage,
	} {
		var output bytes.Buffer
		if code := execute(t.Context(), strings.Fields(line), cli.Streams{Out: &output, Err: &output}); code != want {
			t.Errorf("%s: code %d, want %d:\n%s", line, code, want, &output)
		}
	}
}
