package guides_test

import (
	"errors"
	"io/fs"
	"os"
	"path"
	"regexp"
	"strings"
	"testing"
	"testing/fstest"

	"quorumlab/checker/effort"
	"quorumlab/reports/guides"
)

// TestLinks publishes the real documents, and follows every link of every page.
func TestLinks(t *testing.T) {
	effort.SkipUnlessWhole(t, "../..")
	pages, err := guides.Pages(os.DirFS("../.."), nil)
	if err != nil {
		t.Fatal(err)
	}
	link := regexp.MustCompile(`<(?:a|img|form) [^>]*?(?:href|src|action)="([^"]*)"`)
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

// TestPageContents checks that source files are escaped, that code is not searched for links, that
// cells and diagrams are marked for phones, and that a link to a missing file is an error.
func TestPageContents(t *testing.T) {
	source := fstest.MapFS{
		"README.md": {Data: []byte("# The `a` lab\n\n[a](a)\n\n```diff\n-<a href=\"missing\">\n+new\n```\n\n" +
			"| a | \"b\" `c` |\n|-|-|\n| 1 |\n| 3 | 4 |\n\n```\nx ─► y\n```\n")},
		"a/a.go": {Data: []byte("// <script>")},
	}
	pages, err := guides.Pages(source, nil)
	if err != nil {
		t.Fatal(err)
	}
	for page, parts := range map[string][]string{
		"docs/index.html":   {"<title>The a lab</title>", `<td data-label="&#34;b&#34; c">4`, `<pre class="diagram"><code>x ─`, "<del>-&lt;a href", "<ins>+new</ins>"},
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
