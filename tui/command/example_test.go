package command_test

import (
	"context"
	"fmt"
	"os"

	"quorumlab/protocols/skeleton"
	"quorumlab/tui/command"
)

// Run executes one command, here a sweep of the caller's protocol, and returns the exit code.
func ExampleRun() {
	stdout := os.Stdout
	os.Stdout, _ = os.OpenFile(os.DevNull, os.O_WRONLY, 0) // The sweep's report is long.
	code := command.Run(context.Background(), []string{"sweep", "skeleton", "--seeds", "1"}, skeleton.Protocol())
	os.Stdout = stdout
	fmt.Println("exit code", code)
	// Output: exit code 0
}
