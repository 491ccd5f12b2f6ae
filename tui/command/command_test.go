package command

import (
	"bytes"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"quorumlab/checker/effort"
	"quorumlab/tui/command/internal/cli"
)

var update = flag.Bool("update", false, "rewrite the README's transcript")

// parallelTests is the default of -test.parallel. Go's default is the number of cores, but many scripts wait for other processes.
const parallelTests = 4

// TestMain lets the test binary act as the program, so that scripts and tests can run it as a process.
func TestMain(m *testing.M) {
	if err := flag.Set("test.parallel", strconv.Itoa(max(parallelTests, runtime.GOMAXPROCS(0)))); err != nil {
		panic(err)
	}
	testscript.Main(m, map[string]func(){cli.ProgramName: func() { Main() }, "terminal": onTerminal})
}

func TestScripts(t *testing.T) {
	t.Parallel()
	runScripts(t, "testdata/script")
}

// TestSlowScripts runs the scripts that take many seconds each.
func TestSlowScripts(t *testing.T) {
	if !effort.Long() {
		t.Skip("set QUORUMLAB_LARGE=1")
	}
	t.Parallel()
	runScripts(t, "testdata/script/slow")
}

// goCache returns the folder of Go's build cache, so that a script does not compile the standard library again.
var goCache = sync.OnceValue(func() string {
	folder, _ := exec.Command("go", "env", "GOCACHE").Output() // Without Go, the script says what fails.
	return strings.TrimSpace(string(folder))
})

// runScripts runs each script of a folder, and of that folder in each product, as a parallel subtest.
func runScripts(t *testing.T, folder string) {
	own, _ := filepath.Glob(folder + "/*.txt") // The patterns are valid.
	ofProducts, _ := filepath.Glob("internal/*/" + folder + "/*.txt")
	testscript.Run(t, testscript.Params{
		Files:               append(own, ofProducts...),
		RequireExplicitExec: true,
		RequireUniqueNames:  true,
		Setup: func(env *testscript.Env) error {
			env.Setenv("MODULE", cli.ModulePath())
			env.Setenv("GOCACHE", goCache())
			return nil
		},
		Cmds: map[string]func(*testscript.TestScript, bool, []string){
			"exits": exits, "field": field, "edit": edit, "halve": halve, "sparse": sparse, "wasi": buildWASI,
			"says": says,
		},
		Condition: func(name string) (bool, error) {
			if name == "root" {
				return os.Geteuid() == 0, nil
			}
			if command, ok := strings.CutPrefix(name, "command:"); ok { // For the lines on which two products meet.
				root, err := newRoot(cli.ProcessStreams())
				return err == nil && cli.Subcommand(root, command) != nil, err
			}
			return false, fmt.Errorf("no condition %q", name)
		},
	})
}

// exits implements the script command `exits CODE ARG...`. It runs quorumlab, which must exit with
// the code and must not panic.
func exits(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) < 1 {
		ts.Fatalf("usage: exits CODE ARG...")
	}
	want, err := strconv.Atoi(args[0])
	ts.Check(err)
	code := 0
	if err := ts.Exec(cli.ProgramName, args[1:]...); err != nil {
		exit, ok := errors.AsType[*exec.ExitError](err)
		if !ok {
			ts.Fatalf("%v", err)
		}
		code = exit.ExitCode()
	}
	if code != want {
		ts.Fatalf("exit code %d, want %d", code, want)
	}
	if said := ts.ReadFile("stderr"); strings.Contains(said, "panic") || strings.Contains(said, "goroutine ") {
		ts.Fatalf("it panics")
	}
}

// buildWASI implements the script command `wasi FILE`, which builds the test node of programcmd for WASI.
func buildWASI(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 1 {
		ts.Fatalf("usage: wasi FILE")
	}
	build := exec.Command("go", "build", "-buildvcs=false", "-o", ts.MkAbs(args[0]), "./internal/programcmd/testdata/node")
	build.Env = append(os.Environ(), "GOOS=wasip1", "GOARCH=wasm")
	if said, err := build.CombinedOutput(); err != nil {
		ts.Fatalf("%v: %s", err, said)
	}
}

// field implements the script command `field FILE PATH[=JSON]...`. The file must hold one JSON object
// in which each dotted path exists, with the given value if there is one. The value @OTHER stands for that
// at the same path in the file OTHER.
func field(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) < 2 {
		ts.Fatalf("usage: field FILE PATH[=JSON]...")
	}
	decoder := json.NewDecoder(strings.NewReader(ts.ReadFile(args[0])))
	var object map[string]any
	ts.Check(decoder.Decode(&object))
	if decoder.More() {
		ts.Fatalf("%s: more than one object", args[0])
	}
	for _, arg := range args[1:] {
		path, want, hasWant := strings.Cut(arg, "=")
		found, err := lookUpPath(object, path)
		ts.Check(err)
		if !hasWant {
			continue
		}
		var wanted any
		if other, isFile := strings.CutPrefix(want, "@"); isFile {
			ts.Check(json.Unmarshal([]byte(ts.ReadFile(other)), &wanted))
			wanted, err = lookUpPath(wanted, path)
			ts.Check(err)
		} else {
			ts.Check(json.Unmarshal([]byte(want), &wanted))
		}
		if fmt.Sprint(found) != fmt.Sprint(wanted) {
			ts.Fatalf("%s is %v, want %v", path, found, wanted)
		}
	}
}

// lookUpPath walks a path of names and positions into a JSON value.
func lookUpPath(value any, path string) (any, error) {
	for step := range strings.SplitSeq(path, ".") {
		switch at := value.(type) {
		case map[string]any:
			next, ok := at[step]
			if !ok {
				return nil, fmt.Errorf("%s: no field %q", path, step)
			}
			value = next
		case []any:
			i, err := strconv.Atoi(step)
			if err != nil || i >= len(at) {
				return nil, fmt.Errorf("%s: no position %q of %d", path, step, len(at))
			}
			value = at[i]
		default:
			return nil, fmt.Errorf("%s: %q leads into %v", path, step, value)
		}
	}
	return value, nil
}

// edit implements the script command `edit FILE OLD NEW`, which replaces the first occurrence of OLD
// and fails if there is none.
func edit(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 3 {
		ts.Fatalf("usage: edit FILE OLD NEW")
	}
	text := ts.ReadFile(args[0])
	if !strings.Contains(text, args[1]) {
		ts.Fatalf("%s does not contain %q", args[0], args[1])
	}
	ts.Check(os.WriteFile(ts.MkAbs(args[0]), []byte(strings.Replace(text, args[1], args[2], 1)), 0o666))
}

// halve implements the script command `halve FILE`, which truncates a file to half its size.
func halve(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 1 {
		ts.Fatalf("usage: halve FILE")
	}
	ts.Check(os.Truncate(ts.MkAbs(args[0]), int64(len(ts.ReadFile(args[0]))/2)))
}

// sparse implements the script command `sparse FILE BYTES`, which creates a sparse file of that size.
func sparse(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 2 {
		ts.Fatalf("usage: sparse FILE BYTES")
	}
	size, err := strconv.ParseInt(args[1], 10, 64)
	ts.Check(err)
	file, err := os.Create(ts.MkAbs(args[0]))
	ts.Check(err)
	ts.Check(file.Truncate(size))
	ts.Check(file.Close())
}

// quorumlab runs the program and returns what it printed and its exit code.
func quorumlab(t testing.TB, args ...string) (stdout, stderr string, code int) {
	t.Helper()
	cmd := exec.Command(cli.ProgramName, args...)
	var out, err bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &err
	if failed := cmd.Run(); failed != nil {
		if _, ok := errors.AsType[*exec.ExitError](failed); !ok {
			t.Fatal(failed)
		}
	}
	return out.String(), err.String(), cmd.ProcessState.ExitCode()
}
