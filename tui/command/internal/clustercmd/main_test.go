package clustercmd_test

import (
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"quorumlab/tui/command"
	"quorumlab/tui/command/internal/cli"
)

// TestMain puts the test binary on the PATH under the program's name, so that tests can start it
// as a process.
func TestMain(m *testing.M) {
	testscript.Main(m, map[string]func(){cli.ProgramName: func() { command.Main() }})
}
