package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
)

var (
	shellBlock = regexp.MustCompile("(?s)```shell(\n.*?)\n```")
	goRun      = regexp.MustCompile(`^go run (.*?) ?\. (.*)$`)
)

// TestDocuments runs the commands in the blocks of the kind "shell". The lines below a command must occur
// in its output in that order, and "…" marks an omission.
func TestDocuments(t *testing.T) {
	folder, programs := t.TempDir(), map[string]string{}
	if err := os.CopyFS(filepath.Join(folder, "findings"), os.DirFS("findings")); err != nil {
		t.Fatal(err)
	}
	build := func(flags string) string {
		if programs[flags] == "" {
			programs[flags] = filepath.Join(folder, "etcdraft"+strconv.Itoa(len(programs)))
			arguments := append([]string{"build", "-o", programs[flags]}, strings.Fields(flags)...)
			if output, err := exec.Command("go", arguments...).CombinedOutput(); err != nil {
				t.Fatalf("go build %s: %v\n%s", flags, err, output)
			}
		}
		return programs[flags]
	}
	for _, document := range []string{"README.md", "../../README.md"} {
		blocks := shellBlock.FindAllStringSubmatch(string(must(os.ReadFile(document))), -1)
		if len(blocks) == 0 {
			t.Errorf("%s has no commands to test", document)
		}
		for _, block := range blocks {
			for _, transcript := range strings.Split(block[1], "\n$ ")[1:] {
				lines := strings.Split(transcript, "\n")
				if match := goRun.FindStringSubmatch(lines[0]); match != nil {
					command := exec.Command(build(match[1]), strings.Fields(match[2])...)
					command.Dir = folder
					checkOutput(t, command, lines[1:])
				} else if lines[0] != "cd protocols/external/examples/etcdraft" {
					t.Errorf("%s: cannot run %q", document, lines[0])
				}
			}
		}
	}
}

// checkOutput runs a command, which must pass or report a violation, and looks for the given lines.
func checkOutput(t *testing.T, command *exec.Cmd, want []string) {
	output, err := command.CombinedOutput()
	if err != nil && command.ProcessState.ExitCode() != 1 {
		t.Errorf("%s: %v\n%s", command, err, output)
	}
	rest := string(output)
	for _, line := range want {
		var found bool
		if _, rest, found = strings.Cut(rest, strings.TrimPrefix(line, "…")); !found {
			t.Errorf("%s does not print %q:\n%s", command, line, output)
			return
		}
	}
}
