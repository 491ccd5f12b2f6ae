package simtest

import (
	"bytes"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/diff"

	"quorumlab/protocols"
	"quorumlab/sim/watchdog"
)

// update is the command-line flag that makes script tests rewrite the expected output in their
// files, instead of comparing with it.
var update = flag.Bool("update", false, "rewrite the expected output of script tests")

// Run executes every test script (*.txtar file) in the given folder as a subtest of t. Each script
// drives a simulated cluster of the given protocol. Run fails the test if the folder has no script.
func Run(t *testing.T, protocol protocols.Protocol, folder string) {
	t.Helper()
	defer watchdog.InTest(&protocol)()
	files, err := filepath.Glob(filepath.Join(folder, "*.txtar"))
	if err != nil || len(files) == 0 {
		t.Fatalf("no *.txtar script in %s: %v", folder, err)
	}
	for _, file := range files {
		t.Run(strings.TrimSuffix(filepath.Base(file), ".txtar"), func(t *testing.T) {
			content, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			updated, problems := checkScript(protocol, file, content, *update)
			for _, problem := range problems {
				t.Error(problem)
			}
			if *update && len(problems) == 0 {
				if err := os.WriteFile(file, updated, 0o644); err != nil {
					t.Fatal(err)
				}
			}
		})
	}
}

// Output executes the content of one test script and returns its output, without comparing it with
// the expected output in the script. The error lists the commands and expectations that failed.
func Output(protocol protocols.Protocol, content string) (string, error) {
	defer watchdog.InTest(&protocol)()
	text, _, problems := executeScript(protocol, "script", []byte(content))
	return text, errors.Join(problems...)
}

// checkScript runs the test script in content twice, and returns the script with its expected
// output replaced by the actual output. problems has an error for each line that fails, and one if
// the two runs differ. It also has one if the output is not as expected, unless acceptChanges is
// true. file is the script's name, for error messages.
func checkScript(protocol protocols.Protocol, file string, content []byte, acceptChanges bool) (updated []byte, problems []error) {
	text, end, problems := executeScript(protocol, file, content)
	if problems != nil {
		return nil, problems
	}
	if again, endAgain, _ := executeScript(protocol, file, content); text != again || end != endAgain {
		return nil, []error{fmt.Errorf("%s: two runs of the script differ, so the protocol is not deterministic:\n%s", file, diff.Diff("first", []byte(text), "second", []byte(again)))}
	}
	script, _, _ := strings.Cut(string(content), outputMarker+"\n")
	if updated = []byte(script + outputMarker + "\n" + text); !acceptChanges && !bytes.Equal(updated, content) {
		return nil, []error{fmt.Errorf("the output has changed (run with -update to accept it):\n%s", diff.Diff(file, content, "now", updated))}
	}
	return updated, nil
}

// These lines separate the three parts of a test script: the cluster's setup, the commands, and the
// expected output.
const setupMarker, scriptMarker, outputMarker = "-- setup --", "-- script --", "-- output --"

// executeScript executes the test script in content once. It returns the output, a deterministic
// encoding of the cluster's final state, and an error for each line that failed. file is used only
// in error messages.
func executeScript(protocol protocols.Protocol, file string, content []byte) (output, finalState string, problems []error) {
	if prose := bytes.TrimSpace(content); bytes.HasPrefix(prose, []byte("-- ")) {
		return "", "", []error{fmt.Errorf("%s: a script file must begin with a comment that explains what happens and why it matters", file)}
	}
	p, read := newPlayer(protocol), func(string) {} // Skip the comment before the first part.
	for i, line := range strings.Split(string(content), "\n") {
		if line = strings.TrimSpace(line); line == outputMarker {
			break
		}
		failure := catch(func() {
			switch {
			case line == setupMarker:
				read = p.applySetting
			case line == scriptMarker:
				p.startSimulator()
				read = p.executeLine
			case line != "":
				read(line)
				p.checkInvariants()
			}
		})
		if failure == nil {
			continue
		}
		lines := strings.SplitAfter(p.text.String(), "\n")
		problems = append(problems, fmt.Errorf("%s:%d: %q: %w\n%s", file, i+1, line, failure.error, strings.Join(lines[max(0, len(lines)-13):], "")))
		if !failure.canContinue {
			return "", "", problems
		}
	}
	if p.text.Len() == 0 {
		return "", "", []error{fmt.Errorf("%s: there is no script", file)}
	}
	return p.text.String(), string(p.setup.Codec.Canonical(p.sim.World.State)), append(problems, p.missingViolations(file)...)
}
