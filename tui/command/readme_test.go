package command

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"quorumlab/tui/command/internal/cli"
)

const (
	readmeFile = "../../README.md"
	// readmeLinesMax keeps the README what it is: the first page.
	readmeLinesMax = 150
	// transcribed is the command of which the README shows the output.
	transcribed = "run cap-partition"
	// left stands for lines that the transcript leaves out.
	left = "…"
)

func readme(t *testing.T) string {
	t.Helper()
	text, err := os.ReadFile(readmeFile)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// generated is a part of the README that the program gives.
type generated struct{ begin, end, text string }

// TestReadme checks the parts of the README that are generated; with -update
// it writes them.
func TestReadme(t *testing.T) {
	text := readme(t)
	for _, part := range []generated{
		{"$ go run . " + transcribed + "\n", "```\n", transcript(t)},
		{"<!-- verbs -->\n", "<!-- end -->\n", verbTable(t)},
		{"<!-- codes -->\n", "<!-- end -->\n", "```\n" + cli.ExitCodesHelp + "\n```\n"},
	} {
		before, rest, ok := strings.Cut(text, part.begin)
		found, after, closed := strings.Cut(rest, part.end)
		if !ok || !closed {
			t.Fatalf("the README has no part that begins with %q and ends with %q", part.begin, part.end)
		}
		if found != part.text && !*update {
			t.Errorf("the README has\n%s\nbut the program gives\n%s\ngo test ./tui/command -run Readme -update", found, part.text)
		}
		text = before + part.begin + part.text + part.end + after
	}
	if *update {
		if err := os.WriteFile(readmeFile, []byte(text), 0o666); err != nil {
			t.Fatal(err)
		}
	}
	if lines := strings.Count(text, "\n"); lines > readmeLinesMax {
		t.Errorf("the README has %d lines, %d are allowed", lines, readmeLinesMax)
	}
}

// transcript runs the command and returns what the README shows of it: the verdicts of the two
// runs that give something up.
func transcript(t *testing.T) string {
	t.Helper()
	stdout, stderr, code := quorumlab(t, strings.Fields(transcribed)...)
	if code != cli.ExitOK {
		t.Fatalf("exit code %d: %s", code, stderr)
	}
	shown := regexp.MustCompile(`(?m)^(figure-3.*\n|  ✗ .*\n(      .*\n)*|  given up: [ac].*\n|✓ all .*\n)`).FindAllString(stdout, -1)
	if len(shown) != 8 {
		t.Fatalf("found %q, want two runs with their violations and what they gave up, and the sum:\n%s", shown, stdout)
	}
	return left + "\n" + strings.Join(shown, "")
}

// TestReadmePictures runs the command that each picture of the README has as its title; with
// -update it keeps the result. The pictures must have the same words; hashes and curves may
// drift between updates, for they change with every detail of a protocol.
func TestReadmePictures(t *testing.T) {
	t.Parallel()
	pictures := regexp.MustCompile(`<img src="(\S+)" .* title="quorumlab (.*)">`).FindAllStringSubmatch(readme(t), -1)
	if len(pictures) != 2 {
		t.Fatalf("the README has %d pictures, want the stepper and a report", len(pictures))
	}
	words := func(svg string) string {
		return regexp.MustCompile(`<[^>]*>|#[0-9a-f]{8}|\s`).ReplaceAllString(svg, "")
	}
	for _, picture := range pictures {
		file, args, folder := "../../"+picture[1], strings.Fields(picture[2]), t.TempDir()
		if args[0] == "report" {
			args = append(args, "--out", folder)
		}
		made, stderr, code := quorumlab(t, args...)
		if code != cli.ExitOK {
			t.Fatalf("%s: exit code %d: %s", picture[2], code, stderr)
		}
		if written, err := os.ReadFile(filepath.Join(folder, filepath.Base(file))); err == nil {
			made = string(written)
			checkStepCommands(t, folder) // a report takes seconds, so two tests share this one
		}
		if *update {
			if err := os.WriteFile(file, []byte(made), 0o666); err != nil {
				t.Fatal(err)
			}
		}
		if kept, err := os.ReadFile(file); err != nil || words(string(kept)) != words(made) || words(made) == "" {
			t.Errorf("%s is not what `%s` makes (%v): go test ./tui/command -run Readme -update", file, picture[2], err)
		}
	}
}

// verbTable lists the verbs with what their help says of them.
func verbTable(t *testing.T) string {
	t.Helper()
	root, err := newRoot(cli.ProcessStreams())
	if err != nil {
		t.Fatal(err)
	}
	var table strings.Builder
	table.WriteString("| verb | does |\n|---|---|\n")
	for _, verb := range verbsBelow(root) {
		usage := verb.Use
		below := verbsBelow(verb)
		if len(below) > 0 && usage == verb.Name() { // it does nothing by itself
			var names []string
			for _, c := range below {
				names = append(names, c.Name())
			}
			usage, below = usage+" "+strings.Join(names, "|"), nil
		}
		row(&table, usage, verb.Short)
		for _, c := range below {
			row(&table, verb.Name()+" "+c.Use, c.Short)
		}
	}
	return table.String()
}

func row(table *strings.Builder, usage, does string) {
	fmt.Fprintf(table, "| `%s` | %s |\n", strings.ReplaceAll(usage, "|", `\|`), does)
}

// verbsBelow returns the verbs just below a command, without those that shells and
// readers of help ask for.
func verbsBelow(cmd *cobra.Command) []*cobra.Command {
	return slices.DeleteFunc(slices.Clone(cmd.Commands()), func(c *cobra.Command) bool {
		return !c.IsAvailableCommand() || c.Name() == "completion" || c.Name() == "help"
	})
}

// TestReadmeNamesDependencies checks that the README gives the reason of each
// module that go.mod requires directly, and of no other.
func TestReadmeNamesDependencies(t *testing.T) {
	text, err := os.ReadFile("../../go.mod")
	if err != nil {
		t.Fatal(err)
	}
	var required []string
	for line := range strings.Lines(string(text)) {
		if m := regexp.MustCompile(`^\t(\S+) v\S+\n$`).FindStringSubmatch(line); m != nil {
			required = append(required, m[1])
		}
	}
	_, section, _ := strings.Cut(readme(t), "## Dependencies\n")
	var named []string
	for _, m := range regexp.MustCompile("(?m)^\\| `(\\S+)` \\| .+ \\|$").FindAllStringSubmatch(section, -1) {
		named = append(named, m[1])
	}
	slices.Sort(required)
	if len(required) == 0 || !slices.Equal(named, required) {
		t.Errorf("the README gives reasons for\n%v\nbut go.mod requires directly\n%v", named, required)
	}
	for line := range strings.Lines(string(text)) {
		if m := regexp.MustCompile(`^\t(\S+?)(/cmd/\S+)?\n$`).FindStringSubmatch(line); m != nil && !strings.Contains(section, "`"+m[1]+"`") {
			t.Errorf("the README does not name the tool %s", m[1])
		}
	}
}

// TestReadmeMap checks that the README's map has every folder of the house.
func TestReadmeMap(t *testing.T) {
	entries, err := os.ReadDir("../..")
	if err != nil {
		t.Fatal(err)
	}
	_, section, _ := strings.Cut(readme(t), "## The house\n")
	for _, entry := range entries {
		if entry.IsDir() && !strings.HasPrefix(entry.Name(), ".") && entry.Name() != "runs" &&
			!strings.Contains(section, "\n| `"+entry.Name()+"` | ") {
			t.Errorf("the README's map lacks %s", entry.Name())
		}
	}
}
