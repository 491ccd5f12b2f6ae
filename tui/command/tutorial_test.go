package command

// The test in this file follows the tutorial as a reader would. Its chapters have the blocks sh,
// console and text of other documents (see documents_test.go), and two more:
//
//	<!-- file PATH -->  The block on the next line is the whole content of the file.
//	<!-- edit PATH -->  The block on the next line is a diff, whose old lines occur once in the file.
//
// A command may be any line for the shell. The blocks of chapters 1 to 8 share one working directory.

import (
	"errors"
	"go/format"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"quorumlab/checker/effort"
	"quorumlab/tui/command/internal/cli"
)

const (
	tutorialFolder  = "protocols/tutorial"
	tutorialProgram = "./abd-lab" // tutorialProgram is what `go build` makes of the reader's module.
)

// tutorialReader follows the chapters of the tutorial in the working directory.
type tutorialReader struct {
	repo        *repository
	environment []string // environment holds the variables for the reader's commands.
	isInModule  bool     // isInModule is true once the reader has left the checkout.
	hasEdits    bool     // hasEdits is true if a file has changed since the package was last compiled.
}

// TestTutorial writes and edits the tutorial's files in a temporary module. In the long run, it
// executes every command and compares the output; that needs curl and the ports of `cluster up`.
// Otherwise it only compiles the reader's package, and parses quorumlab's commands.
func TestTutorial(t *testing.T) {
	reader := &tutorialReader{repo: openRepository(t)}
	buildCache, err := exec.Command("go", "env", "GOCACHE").Output()
	if err != nil {
		t.Fatal(err)
	}
	// The cache folder is where `cluster up` remembers the user's last cluster.
	reader.environment = append(os.Environ(), "XDG_CACHE_HOME="+t.TempDir(), "GOCACHE="+strings.TrimSpace(string(buildCache)))
	chapters, _ := filepath.Glob(filepath.Join(reader.repo.root, tutorialFolder, "[1-8]-*.md"))
	if len(chapters) == 0 {
		t.Fatal("the tutorial has no chapters")
	}
	t.Chdir(t.TempDir())
	for _, chapter := range chapters {
		reader.followChapter(t, filepath.Base(chapter))
	}
}

// TestTutorialOnReplicas follows chapter 9, which begins in an empty folder.
func TestTutorialOnReplicas(t *testing.T) {
	if !effort.Long() {
		t.Skip("only the long run compiles the reader's module and starts its processes")
	}
	repo := openRepository(t)
	reader := &tutorialReader{repo: repo, environment: append(os.Environ(), "QUORUMLAB="+repo.root), isInModule: true}
	folder := t.TempDir()
	t.Chdir(folder)
	t.Cleanup(func() { // A failure must leave no server running.
		reader.shell("kill -9 $(cat " + cli.QuoteArgument(folder) + "/*/*.pid)").Run()
	})
	reader.followChapter(t, "9-replica.md")
}

func (r *tutorialReader) followChapter(t *testing.T, name string) {
	file := path.Join(tutorialFolder, name)
	for _, block := range parseDocument(t, r.repo.read(t, file)).blocks {
		t.Logf("%s:%d", file, block.line)
		r.followBlock(t, block)
	}
}

// followBlock does what a block tells the reader to do.
func (r *tutorialReader) followBlock(t *testing.T, block fencedBlock) {
	switch {
	case block.directive == "file":
		r.writeFile(t, block.source, strings.Join(block.lines, "\n")+"\n")
	case block.directive == "edit" && block.kind == "diff":
		r.applyDiff(t, block)
	case block.kind == "sh":
		for _, line := range block.lines {
			r.runCommand(t, line)
		}
	case block.kind == "console":
		checkTranscript(t, block.lines, func(line string) (string, bool) { return r.runCommand(t, line) })
	case block.kind != "text":
		t.Fatalf("a block of kind %q needs the comment <!-- file PATH --> or <!-- edit PATH -->", block.kind)
	}
}

// writeFile writes a file of the reader's module. Go code must be formatted.
func (r *tutorialReader) writeFile(t *testing.T, file, text string) {
	if path.Ext(file) == ".go" {
		if formatted, err := format.Source([]byte(text)); err != nil || string(formatted) != text {
			t.Errorf("%s is not formatted as by gofmt (%v):\n%s", file, err, formatted)
		}
	}
	if err := os.WriteFile(file, []byte(text), 0o666); err != nil {
		t.Fatal(err)
	}
	r.hasEdits = true
}

// applyDiff replaces the old lines of a diff by its new lines.
func (r *tutorialReader) applyDiff(t *testing.T, block fencedBlock) {
	before, after := "\n", "\n"
	for _, line := range block.lines {
		if line == "" || !strings.Contains("+- ", line[:1]) {
			t.Fatalf("the line %q of a diff must begin with +, - or a space", line)
		}
		if line[0] != '+' {
			before += line[1:] + "\n"
		}
		if line[0] != '-' {
			after += line[1:] + "\n"
		}
	}
	text, err := os.ReadFile(block.source)
	if count := strings.Count(string(text), before); count != 1 {
		t.Fatalf("%s has these lines %d times (%v):%s", block.source, count, err, before)
	}
	r.writeFile(t, block.source, strings.Replace(string(text), before, after, 1))
}

// runCommand executes or checks one line of a shell. isSkipped is true if only the long run executes it.
func (r *tutorialReader) runCommand(t *testing.T, line string) (output string, isSkipped bool) {
	command, comment, _ := strings.Cut(line, " # ")
	if folder, ok := strings.CutPrefix(command, "cd "); ok {
		t.Chdir(folder)
		if r.isInModule {
			return "", false
		}
		r.isInModule = true
		// The module's own copy would have to be compiled again. The check "outside" of .ci/run does that.
		r.mustExit(t, "go mod edit -replace "+cli.QuoteArgument(cli.ModulePath()+"="+r.repo.root), 0)
		return "", false
	}
	if !r.isInModule {
		return r.repo.runCommand(t, line), false
	}
	args, isQuorumlab := strings.CutPrefix(strings.Replace(command, tutorialProgram+" ", "go run . ", 1), "go run . ")
	if effort.Long() || strings.HasPrefix(command, "rm ") || strings.HasPrefix(command, "mkdir ") {
		if strings.HasPrefix(args, "cluster up ") { // A failure must leave no server running.
			t.Cleanup(func() { r.shell(tutorialProgram + " cluster down").Run() })
		}
		return r.mustExit(t, command, expectedExitCode(comment)), false
	}
	if r.hasEdits {
		r.compilePackages(t)
		r.hasEdits = false
	}
	if isQuorumlab {
		if err := parseCommandLine(strings.Fields(args)); err != nil {
			t.Errorf("%s: %v", line, err)
		}
	}
	return "", true
}

// compilePackages compiles the packages that the reader writes, but does not link the program.
func (r *tutorialReader) compilePackages(t *testing.T) {
	files, _ := filepath.Glob("*/*.go")
	command := []string{"go build"}
	for _, file := range files {
		command = append(command, "./"+filepath.Dir(file))
	}
	r.mustExit(t, strings.Join(slices.Compact(command), " "), 0)
}

// shell returns the process that executes a command line.
func (r *tutorialReader) shell(command string) *exec.Cmd {
	cmd := exec.Command("sh", "-c", command)
	cmd.Env = r.environment
	return cmd
}

// mustExit executes a command line that must end with the exit code want, and returns its output.
func (r *tutorialReader) mustExit(t *testing.T, command string, want int) string {
	cmd := r.shell(command)
	output, err := cmd.CombinedOutput()
	if _, hasExited := errors.AsType[*exec.ExitError](err); err != nil && !hasExited || cmd.ProcessState.ExitCode() != want {
		t.Fatalf("%s: %v, want exit code %d\n%s", command, err, want, output)
	}
	return string(output)
}
