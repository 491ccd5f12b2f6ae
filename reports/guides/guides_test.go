package guides_test

import (
	"errors"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"testing/fstest"

	"quorumlab/reports/guides"
)

// TestLinks publishes the real documents, and follows every link of every page.
func TestLinks(t *testing.T) {
	pages, err := guides.Pages(os.DirFS("../.."), nil)
	if err != nil {
		t.Fatal(err)
	}
	wanted := []string{guides.IndexPage, guides.TutorialPage, "docs/github/CONTRIBUTING.html"}
	guides, _ := filepath.Glob("../../*/README.md")
	chapters, _ := filepath.Glob("../../protocols/tutorial/[0-9]*.md")
	if len(guides) < 7 || len(chapters) == 0 {
		t.Fatalf("found the guides %v and the chapters %v", guides, chapters)
	}
	for _, file := range append(guides, chapters...) {
		wanted = append(wanted, strings.NewReplacer("../..", "docs", "README.md", "index.html", ".md", ".html").Replace(file))
	}
	for _, page := range wanted {
		if len(pages[page]) == 0 {
			t.Errorf("there is no page %s", page)
		}
	}
	link := regexp.MustCompile(`<(?:a|img) [^>]*?(?:href|src)="([^"]*)"`)
	for page, content := range pages {
		for _, match := range link.FindAllSubmatch(content, -1) {
			address, anchor, _ := strings.Cut(string(match[1]), "#")
			target := page
			if address != "" {
				target = path.Join(path.Dir(page), address)
			}
			switch {
			case strings.HasPrefix(address, "https://") || strings.HasPrefix(address, "data:"):
			case target == "index.html": // The home page comes from package site.
			case len(pages[target]) == 0:
				t.Errorf("%s: the link %s leads to no page", page, match[1])
			case anchor != "" && !strings.Contains(string(pages[target]), ` id="`+anchor+`"`):
				t.Errorf("%s: the link %s leads to no heading", page, match[1])
			}
		}
	}
}

// TestPageContents checks that source files are escaped, that code is not searched for links, and
// that a link to a missing file is an error.
func TestPageContents(t *testing.T) {
	source := fstest.MapFS{
		"README.md": {Data: []byte("# The `a` lab\n\n[a](a)\n\n```diff\n-<a href=\"missing\">\n+new\n```\n")},
		"a/a.go":    {Data: []byte("// <script>")},
	}
	pages, err := guides.Pages(source, nil)
	if err != nil {
		t.Fatal(err)
	}
	for page, parts := range map[string][]string{
		guides.IndexPage:    {"<title>The a lab</title>", "<del>-&lt;a href", "<ins>+new</ins>"},
		"docs/a/index.html": {`href="../../docs/a/a.go.html"`},
		"docs/a/a.go.html":  {"// &lt;script&gt;"},
	} {
		for _, part := range parts {
			if !strings.Contains(string(pages[page]), part) {
				t.Errorf("%s lacks %s", page, part)
			}
		}
	}
	delete(source, "a/a.go")
	if _, err := guides.Pages(source, nil); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("a link to a missing folder gives the error %v", err)
	}
}
