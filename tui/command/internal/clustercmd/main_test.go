package clustercmd_test

import (
	"flag"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"quorumlab/tui/command"
	"quorumlab/tui/command/internal/cli"
)

// parallelTests is the default of -test.parallel. Go's default is the number of cores, but a test of
// a real cluster mostly waits for elections and timeouts.
const parallelTests = "5"

// TestMain puts the test binary on the PATH under the program's name, so that tests can start it
// as a process. The rehearsal's application gets there in the same way.
func TestMain(m *testing.M) {
	if err := flag.Set("test.parallel", parallelTests); err != nil {
		panic(err)
	}
	testscript.Main(m, map[string]func(){cli.ProgramName: func() { command.Main() }, "application": runApplication})
}
