package command

import (
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"quorumlab/checker/effort"
	"quorumlab/tui/command/internal/cli"
)

// readDocument returns the content of a file whose path is relative to the module's root.
func readDocument(t *testing.T, file string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("../..", file))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// TestReadmePictures runs the command that is the title of each picture in reports/comparing.md, and with -update
// stores the result. Of a plot only the text is compared, because
// its curves change with every detail of a protocol.
func TestReadmePictures(t *testing.T) {
	t.Parallel()
	text, err := os.ReadFile("../../reports/comparing.md")
	pictures := regexp.MustCompile(`<img src="(\S+)" .* title="quorumlab (.*)">`).FindAllStringSubmatch(string(text), -1)
	if err != nil || len(pictures) == 0 {
		t.Fatalf("reports/comparing.md has %d pictures (%v)", len(pictures), err)
	}
	words := func(svg string) string {
		return regexp.MustCompile(`<[^>]*>|#[0-9a-f]{8}|\s`).ReplaceAllString(svg, "")
	}
	for _, picture := range pictures {
		if !effort.Long() && !*update { // Making the picture of a report takes most of a minute.
			continue
		}
		file, folder := "../../reports/"+picture[1], t.TempDir()
		_, stderr, code := quorumlab(t, append(strings.Fields(picture[2]), "--out", folder)...)
		written, err := os.ReadFile(filepath.Join(folder, filepath.Base(file)))
		if code != cli.ExitOK || err != nil {
			t.Fatalf("%s: exit code %d, %v: %s", picture[2], code, err, stderr)
		}
		made := string(written)
		checkStepCommands(t, folder) // a report takes seconds, so two tests share this one
		if *update {
			if err := os.WriteFile(file, []byte(made), 0o666); err != nil {
				t.Fatal(err)
			}
		}
		kept, err := os.ReadFile(file)
		if words(string(kept)) != words(made) || words(made) == "" {
			t.Errorf("%s is not what `%s` makes (%v): go test ./tui/command -run Readme -update", file, picture[2], err)
		}
	}
}

// TestDependenciesHaveReasons checks that a page gives the reason of each
// module that go.mod requires directly, and of no other.
func TestDependenciesHaveReasons(t *testing.T) {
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
	section := readDocument(t, ".github/DEPENDENCIES.md")
	var named []string
	for _, m := range regexp.MustCompile("(?m)^\\| `(\\S+)` \\| .+ \\|$").FindAllStringSubmatch(section, -1) {
		named = append(named, m[1])
	}
	slices.Sort(required)
	if len(required) == 0 || !slices.Equal(named, required) {
		t.Errorf("DEPENDENCIES.md gives reasons for\n%v\nbut go.mod requires directly\n%v", named, required)
	}
	if text, err = os.ReadFile("../../.ci/tools.mod"); err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(text)) {
		if m := regexp.MustCompile(`^\t(\S+?)(/cmd/\S+)?\n$`).FindStringSubmatch(line); m != nil && !strings.Contains(section, "`"+m[1]+"`") {
			t.Errorf("DEPENDENCIES.md does not name the tool %s", m[1])
		}
	}
}

// TestDocumentsAreWithinTwoLinks checks that a reader can find each document from the README.
func TestDocumentsAreWithinTwoLinks(t *testing.T) {
	effort.SkipUnlessWhole(t, "../..")
	repo := openRepository(t)
	found := []string{"README.md"}
	for range 2 {
		for _, file := range found {
			if path.Ext(file) != ".md" {
				continue
			}
			for _, match := range linkTarget().FindAllStringSubmatch(repo.read(t, file), -1) {
				target, _, _ := strings.Cut(match[1], "#")
				if target = path.Join(path.Dir(file), target); slices.Contains(repo.paths, target) {
					found = append(found, target)
				}
			}
		}
	}
	for _, file := range repo.paths {
		isTemplate := strings.Contains(file, "/testdata/") || strings.HasPrefix(file, "scenarios/programs/nodetemplate/")
		if path.Ext(file) == ".md" && !isTemplate && !slices.Contains(found, file) {
			t.Errorf("%s is more than two links away from the README", file)
		}
	}
}
