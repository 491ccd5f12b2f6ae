package command

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"quorumlab/tui/command/internal/cli"
)

// checkStepCommands checks that the commands under the violations of a report open where they say.
func checkStepCommands(t *testing.T, folder string) {
	text, err := os.ReadFile(filepath.Join(folder, "report.md"))
	if err != nil {
		t.Fatal(err)
	}
	lines := regexp.MustCompile(`(?m)^quorumlab (step (\S+) --at (\d+))$`).FindAllStringSubmatch(string(text), -1)
	if len(lines) == 0 {
		t.Fatal("there is no line")
	}
	seen := map[string]bool{}
	for _, line := range lines {
		if seen[line[0]] {
			continue
		}
		seen[line[0]] = true
		trace := filepath.Join(folder, filepath.FromSlash(line[2]))
		stdout, stderr, code := quorumlab(t, "step", trace, "--at", line[3])
		if code != cli.ExitOK && code != cli.ExitViolated {
			t.Errorf("%s: exit code %d: %s", line[1], code, stderr)
		}
		if !regexp.MustCompile(`(?m)^\D*` + line[3] + `\b`).MatchString(stdout) {
			t.Errorf("%s: step %s is not in what is printed", line[1], line[3])
		}
		// A page of the same opens there, too: one of each trace is enough.
		if seen[line[2]] {
			continue
		}
		seen[line[2]] = true
		page := filepath.Join(folder, "page.html")
		if _, stderr, code := quorumlab(t, "export", trace, "--at", line[3], "--out", page); code != cli.ExitOK {
			t.Errorf("export of %s: exit code %d: %s", line[2], code, stderr)
		}
	}
}
