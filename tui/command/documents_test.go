package command

// The tests in this file keep the Markdown documents true. Every fenced block names its kind:
//
//	sh       Each line is a command; see runCommand for the commands that are allowed.
//	console  A line that begins with "$ " is a command. The lines below it must occur in its
//	         output in that order, and a line "…" marks an omission.
//	go       The block is an excerpt of the file that "<!-- from PATH -->" names on the line
//	         before it. Indentation is ignored, and a line "// ..." marks an omission.
//	yaml     The block is a whole scenario, which is run, or an excerpt like a go block.
//	shell    The block is like a console block, but the example module etcdraft runs and checks it.
//	text     The block is a diagram, and is not checked.
//
// The tutorial's blocks build on each other, and are checked by TestTutorial instead.
//
// Outside the blocks, relative links must lead somewhere, and the paths and Go identifiers that a
// README.md or one of the pagesWithOurNames has in backticks must exist.

import (
	"go/scanner"
	"go/token"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"quorumlab/checker/effort"
	"quorumlab/protocols/support/lazyregexp"
	"quorumlab/tui/command/internal/cli"
)

// topFolders lists the folders of the module, each of which has a README.md.
var topFolders = []string{"protocols", "network", "sim", "checker", "scenarios", "reports", "tui"}

// pagesWithOurNames lists the documents, besides the READMEs, that quote only this module's paths and identifiers.
var pagesWithOurNames = []string{
	".github/CONTRIBUTING.md", "checker/histories.md", "checker/model-checking.md", "reports/comparing.md",
	"scenarios/courses.md", "scenarios/scenarios.md", "scenarios/sweeps.md", "tui/learning.md",
}

// realClusterCommands lists the commands that start real processes or need a running cluster. They
// would occupy fixed ports and take many seconds, so their flags and arguments are parsed but they
// are not run. The tests of package clustercmd run them.
var realClusterCommands = []string{"serve", "cluster", "kv", "recipe", "torture", "bench kv"}

// repository is the checkout that the documents describe.
type repository struct {
	root        string          // root is the absolute path of the module.
	paths       []string        // paths lists the files and folders, relative to root.
	identifiers map[string]bool // identifiers holds every identifier in the Go files.
}

// document is a Markdown file, divided into fenced blocks and the text around them.
type document struct {
	prose  string
	blocks []fencedBlock
}

// fencedBlock is a block of a document between two lines of three backticks.
type fencedBlock struct {
	kind      string // kind is the word after the opening backticks.
	line      int    // line is the number of the line with the opening backticks.
	directive string // directive is the first word of the comment before the block: from, file or edit.
	source    string // source is the file that this comment names, or "".
	lines     []string
}

// TestDocuments runs the commands, and checks the code, links and names, of every document. It is
// not parallel, because it changes the working directory.
func TestDocuments(t *testing.T) {
	effort.SkipUnlessWhole(t, "../..")
	repo := openRepository(t)
	for _, folder := range topFolders {
		if !slices.Contains(repo.paths, folder+"/README.md") {
			t.Errorf("the folder %s has no README.md", folder)
		}
	}
	for _, file := range repo.paths {
		if path.Ext(file) != ".md" || strings.Contains(file, "/testdata/") {
			continue
		}
		t.Run(file, func(t *testing.T) {
			doc := parseDocument(t, repo.read(t, file))
			repo.checkLinks(t, file, doc.prose)
			if path.Base(file) == "README.md" || slices.Contains(pagesWithOurNames, file) { // Other pages quote the names of other programs.
				repo.checkNames(t, doc.prose)
			}
			if path.Dir(file) == tutorialFolder {
				return
			}
			for _, block := range doc.blocks {
				t.Run("line "+strconv.Itoa(block.line), func(t *testing.T) { repo.checkBlock(t, block) })
			}
		})
	}
}

// openRepository lists the entries of the module's root and everything below topFolders. It leaves
// out the contents of other folders, in which a user may keep reports and traces.
func openRepository(t *testing.T) *repository {
	t.Helper()
	root, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	repo := &repository{root: root, identifiers: map[string]bool{}}
	err = fs.WalkDir(os.DirFS(root), ".", func(file string, entry fs.DirEntry, err error) error {
		if err != nil || file == "." {
			return err
		}
		repo.paths = append(repo.paths, file)
		if entry.IsDir() && path.Dir(file) == "." && file != ".ci" && file != ".github" && !slices.Contains(topFolders, file) {
			return fs.SkipDir
		}
		if path.Ext(file) == ".go" {
			repo.addIdentifiers(repo.read(t, file))
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return repo
}

// addIdentifiers records the identifiers of a Go file. Words in comments and strings do not count.
func (r *repository) addIdentifiers(source string) {
	var s scanner.Scanner
	s.Init(token.NewFileSet().AddFile("", -1, len(source)), []byte(source), nil, 0)
	for _, kind, text := s.Scan(); kind != token.EOF; _, kind, text = s.Scan() {
		if kind == token.IDENT {
			r.identifiers[text] = true
		}
	}
}

// read returns the content of a file whose path is relative to the module's root.
func (r *repository) read(t *testing.T, file string) string {
	t.Helper()
	data, err := os.ReadFile(filepath.Join(r.root, file))
	if err != nil {
		t.Fatal(err)
	}
	return string(data)
}

var sourceComment = lazyregexp.New(`^<!-- (from|file|edit) (\S+) -->$`)

// parseDocument separates the fenced blocks of a Markdown text from its prose.
func parseDocument(t *testing.T, text string) document {
	t.Helper()
	var doc document
	var open *fencedBlock
	var previous string
	for i, line := range strings.Split(text, "\n") {
		kind, isFence := strings.CutPrefix(strings.TrimSpace(line), "```")
		switch {
		case isFence && open == nil:
			open = &fencedBlock{kind: kind, line: i + 1}
			if match := sourceComment().FindStringSubmatch(previous); match != nil {
				open.directive, open.source = match[1], match[2]
			}
		case isFence:
			doc.blocks, open = append(doc.blocks, *open), nil
		case open != nil:
			open.lines = append(open.lines, line)
		default:
			doc.prose += line + "\n"
		}
		previous = strings.TrimSpace(line)
	}
	if open != nil {
		t.Fatalf("the block in line %d is never closed", open.line)
	}
	return doc
}

var (
	codeSpan       = lazyregexp.New("`([^`]+)`")
	linkTarget     = lazyregexp.New(`\]\(([^)\s]+)[^)]*\)|\b(?:src|href)="([^"]+)"`)
	heading        = lazyregexp.New(`(?m)^#+ (.+)$`)
	notInAnchor    = lazyregexp.New(`[^\pL\pN _-]`)
	repositoryPath = lazyregexp.New(`^(?:\./)?((?:\.?[a-z][\w-]*/)+[\w.-]*|\w+\.go)$`)
	qualifiedName  = lazyregexp.New(`^[A-Za-z]\w*(\.[A-Za-z]\w*)*$`)
	mixedCase      = lazyregexp.New(`[a-z]\.?[A-Z]|[A-Z][a-z]`)
)

// checkLinks checks that the relative links and pictures of a document lead to existing files and
// headings.
func (r *repository) checkLinks(t *testing.T, file, prose string) {
	t.Helper()
	for _, match := range linkTarget().FindAllStringSubmatch(codeSpan().ReplaceAllString(prose, ""), -1) {
		link := match[1] + match[2]
		if strings.Contains(link, "://") {
			continue
		}
		relative, anchor, _ := strings.Cut(link, "#")
		target := file
		if relative != "" {
			target = path.Join(path.Dir(file), relative)
		}
		if !slices.Contains(r.paths, target) {
			t.Errorf("the link %s leads to no file", link)
		} else if anchor != "" && !hasAnchor(r.read(t, target), anchor) {
			t.Errorf("the link %s leads to no heading", link)
		}
	}
}

// hasAnchor reports whether a Markdown text has a heading to which GitHub gives the anchor.
func hasAnchor(text, anchor string) bool {
	return slices.ContainsFunc(heading().FindAllStringSubmatch(text, -1), func(match []string) bool {
		return strings.ReplaceAll(notInAnchor().ReplaceAllString(strings.ToLower(match[1]), ""), " ", "-") == anchor
	})
}

// checkNames checks the paths and Go identifiers in backticks. A path may leave out leading
// folders. An identifier is recognized by its mixed case; each of its parts must occur in the
// module's code, which catches a rename but not a move to another type.
func (r *repository) checkNames(t *testing.T, prose string) {
	t.Helper()
	for _, span := range codeSpan().FindAllStringSubmatch(prose, -1) {
		name := span[1]
		if match := repositoryPath().FindStringSubmatch(name); match != nil {
			suffix := "/" + strings.TrimSuffix(match[1], "/")
			if !slices.ContainsFunc(r.paths, func(p string) bool { return strings.HasSuffix("/"+p, suffix) }) {
				t.Errorf("the repository has no file or folder %s", name)
			}
		} else if qualifiedName().MatchString(name) && mixedCase().MatchString(name) {
			for part := range strings.SplitSeq(name, ".") {
				if !r.identifiers[part] {
					t.Errorf("%s: the code has no identifier %s", name, part)
				}
			}
		}
	}
}

// checkBlock checks a fenced block according to its kind. The commands of one block share a
// temporary working directory.
func (r *repository) checkBlock(t *testing.T, block fencedBlock) {
	t.Chdir(t.TempDir())
	switch {
	case block.kind == "text", block.kind == "shell":
	case block.kind == "properties", block.kind == "jaas": // TestRunbooks starts servers with these.
	case block.directive == "from":
		r.checkExcerpt(t, block)
	case block.kind == "go":
		t.Error("a go block needs the comment <!-- from PATH --> on the line before it")
	case block.kind == "yaml":
		if err := os.WriteFile("scenario.yaml", []byte(strings.Join(block.lines, "\n")+"\n"), 0o666); err != nil {
			t.Fatal(err)
		}
		r.runCommand(t, "quorumlab run scenario.yaml")
	case block.kind == "sh":
		for _, line := range block.lines {
			r.runCommand(t, line)
		}
	case block.kind == "console":
		checkTranscript(t, block.lines, func(line string) (string, bool) { return r.runCommand(t, line), false })
	default:
		t.Errorf("a block of kind %q cannot be checked; use sh, console, go, yaml or text", block.kind)
	}
}

// checkExcerpt checks that a block quotes its source file word for word.
func (r *repository) checkExcerpt(t *testing.T, block fencedBlock) {
	t.Helper()
	if block.kind == "go" && (path.Ext(block.source) != ".go" || strings.Contains(block.source, "/testdata/")) {
		t.Fatalf("%s is not a compiled Go file", block.source)
	}
	parts := strings.Split(strings.Join(block.lines, "\n"), "// ...")
	if part, isMissing := findMissingPart(r.read(t, block.source), parts); isMissing {
		t.Errorf("%s does not contain\n%s", block.source, part)
	}
}

// checkTranscript runs the commands of a console block, and looks for the other lines in the output
// of the command above them. run executes a command, or reports that it leaves that to the long run.
func checkTranscript(t *testing.T, lines []string, run func(line string) (output string, isSkipped bool)) {
	t.Helper()
	entries := strings.Split("\n"+strings.Join(lines, "\n"), "\n$ ")
	if entries[0] != "" {
		t.Fatal(`a console block must begin with a command after "$ "`)
	}
	for _, entry := range entries[1:] {
		command, shown, _ := strings.Cut(entry, "\n")
		output, isSkipped := run(command)
		if isSkipped {
			continue
		}
		if part, isMissing := findMissingPart(output, strings.Split(strings.ReplaceAll(shown, "…", "\n"), "\n")); isMissing {
			t.Errorf("%s does not print\n%s\nIt prints:\n%s", command, part, output)
		}
	}
}

// findMissingPart returns the first of the parts that does not occur in text after the part before
// it. All runs of white space count as equal.
func findMissingPart(text string, parts []string) (part string, isMissing bool) {
	text = strings.Join(strings.Fields(text), " ")
	for _, part := range parts {
		var found bool
		if _, text, found = strings.Cut(text, strings.Join(strings.Fields(part), " ")); !found {
			return part, true
		}
	}
	return "", false
}

var (
	shellWord   = lazyregexp.New(`"[^"]*"|'[^']*'|\S+`)
	exitComment = lazyregexp.New(`^exits (\d+)`)
)

// runCommand checks one line of a shell, and returns its output if the line was run.
//
// A line that begins with "go run ." or "quorumlab" is run. It must exit with 0, or
// with N if its comment begins with "exits N". It is only parsed if it is one of the
// realClusterCommands, or if its comment begins with "takes", as in "# takes a minute". Because
// there is no terminal, `step` prints the run instead of opening its screen.
//
// Other go commands are checked by checkGoCommand, and any other line fails the test.
func (r *repository) runCommand(t *testing.T, line string) (output string) {
	t.Helper()
	command, comment, _ := strings.Cut(" "+line, " # ")
	command = strings.TrimSpace(command)
	if rest, ok := strings.CutPrefix(command, "go run . "); ok {
		command = "quorumlab " + rest
	}
	words := shellWord().FindAllString(command, -1)
	for i, word := range words {
		words[i] = strings.Trim(word, `"'`)
	}
	switch {
	case len(words) == 0:
		return ""
	case slices.ContainsFunc(words, func(word string) bool { return strings.Trim(word, "|&;<>") == "" }):
		t.Fatalf("%s: pipes, lists and redirections cannot be checked", line)
	case words[0] == "go" && len(words) > 2:
		r.checkGoCommand(t, words[1], words[2:])
		return ""
	case words[0] != "quorumlab":
		t.Fatalf("%s: this kind of command cannot be checked", line)
	}
	args := words[1:]
	needsCluster := slices.ContainsFunc(realClusterCommands, func(name string) bool {
		return strings.HasPrefix(strings.Join(args, " ")+" ", name+" ")
	})
	if needsCluster || strings.HasPrefix(comment, "takes ") {
		if err := parseCommandLine(args); err != nil {
			t.Errorf("%s: %v", line, err)
		}
		return ""
	}
	if args[0] == "new" && args[1] == "protocol" { // A reader is in the checkout, where the command finds the source by itself.
		args = append(args, "--lab", r.root)
	}
	r.copyInputFiles(t, args)
	stdout, stderr, code := quorumlab(t, args...)
	if want := expectedExitCode(comment); code != want {
		t.Fatalf("%s: exit code %d, want %d\n%s%s", line, code, want, stdout, stderr)
	}
	return stdout + stderr
}

// expectedExitCode returns N if the comment of a command begins with "exits N", and otherwise 0.
func expectedExitCode(comment string) (code int) {
	if match := exitComment().FindStringSubmatch(comment); match != nil {
		code, _ = strconv.Atoi(match[1])
	}
	return code
}

// parseCommandLine returns an error if the program would refuse the command's name, its flags or
// the number of its arguments.
func parseCommandLine(args []string) error {
	root, err := newRoot(cli.ProcessStreams())
	if err != nil {
		return err
	}
	var cmd *cobra.Command
	if cmd, args, err = root.Find(args); err != nil {
		return err
	}
	if err := cmd.ParseFlags(args); err != nil {
		return err
	}
	if cmd.HasSubCommands() && cmd.Use == cmd.Name() {
		return cli.UsageError("", "%s has no command %q", cmd.Name(), cmd.Flags().Arg(0))
	}
	if err := cmd.ValidateRequiredFlags(); err != nil {
		return err
	}
	return cmd.ValidateArgs(cmd.Flags().Args())
}

// copyInputFiles copies the repository's files that args name into the working directory.
func (r *repository) copyInputFiles(t *testing.T, args []string) {
	t.Helper()
	for _, arg := range args {
		if path.Ext(arg) == "" || !slices.Contains(r.paths, path.Clean(arg)) {
			continue
		}
		if err := os.MkdirAll(path.Dir(arg), 0o777); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(arg, []byte(r.read(t, arg)), 0o666); err != nil {
			t.Fatal(err)
		}
	}
}

var testFunction = lazyregexp.New(`(?m)^func ((?:Test|Example|Fuzz)\w*)\(`)

// checkGoCommand checks that the packages of a go command exist, and that its -run pattern matches
// one of their tests. The command is not run, because `go test` would run this test again.
func (r *repository) checkGoCommand(t *testing.T, subcommand string, args []string) {
	t.Helper()
	if !slices.Contains([]string{"test", "generate", "install", "build", "doc"}, subcommand) {
		t.Fatalf("go %s cannot be checked", subcommand)
	}
	var files []string
	for _, arg := range args {
		if !strings.HasPrefix(arg, ".") {
			continue
		}
		folder, isTree := strings.CutSuffix(arg, "/...")
		found := slices.DeleteFunc(slices.Clone(r.paths), func(file string) bool {
			isInside := path.Dir(file) == path.Clean(folder) || isTree && strings.HasPrefix("./"+file, folder+"/")
			return !isInside || path.Ext(file) != ".go"
		})
		if len(found) == 0 {
			t.Errorf("go %s: there is no package %s", subcommand, arg)
		}
		files = append(files, found...)
	}
	if len(files) == 0 {
		t.Fatalf("go %s %s names no package of this module", subcommand, strings.Join(args, " "))
	}
	flag := slices.Index(args, "-run")
	if flag < 0 {
		return
	}
	topLevel, _, _ := strings.Cut(args[flag+1], "/")
	pattern := regexp.MustCompile(topLevel)
	for _, file := range files {
		for _, match := range testFunction().FindAllStringSubmatch(r.read(t, file), -1) {
			if pattern.MatchString(match[1]) {
				return
			}
		}
	}
	t.Errorf("go test %s matches no test", strings.Join(args, " "))
}
