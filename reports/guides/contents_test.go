package guides_test

import (
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"quorumlab/checker/effort"
	"quorumlab/reports/guides"
)

const contentsPage = "docs/contents.html"

// targets returns the pages to which those links of a page lead that begin with a pattern.
func targets(pages map[string][]byte, page, pattern string) []string {
	var found []string
	for _, match := range regexp.MustCompile(pattern+` href="([^"#]+)`).FindAllSubmatch(pages[page], -1) {
		found = append(found, path.Join(path.Dir(page), string(match[1])))
	}
	return found
}

// readingOrder returns the README and the pages that the contents list. Previous and Next must follow that order.
func readingOrder(t *testing.T, pages map[string][]byte) []string {
	t.Helper()
	order := append([]string{"docs/index.html"}, targets(pages, contentsPage, `<li><a`)...)
	ring := slices.Concat([]string{contentsPage}, order, []string{contentsPage})
	for i, page := range order {
		if got, want := targets(pages, page, `<a rel="(?:prev|next)"`), []string{ring[i], ring[i+2]}; !slices.Equal(got, want) {
			t.Errorf("%s lies between %v, want %v", page, got, want)
		}
	}
	return order
}

func TestEachDocumentIsInTheContents(t *testing.T) {
	effort.SkipUnlessWhole(t, "../..")
	source := os.DirFS("../..")
	pages, err := guides.Pages(source, nil)
	if err != nil {
		t.Fatal(err)
	}
	order := readingOrder(t, pages)
	err = fs.WalkDir(source, ".", func(file string, _ fs.DirEntry, err error) error {
		page := "docs/" + strings.NewReplacer("README.md", "index.html", ".md", ".html").Replace(strings.TrimPrefix(file, "."))
		if path.Ext(file) == ".md" && pages[page] != nil && !slices.Contains(order, page) {
			t.Errorf("%s is not in the contents: list it under Documents in README.md, or link to it from a page of its folder", file)
		}
		return err
	})
	if err != nil || !slices.Contains(order, "docs/github/CONTRIBUTING.html") {
		t.Errorf("the contents are %v (%v)", order, err)
	}
	if size := len(pages["docs/search.html"]); size > 300_000 {
		t.Errorf("the page of the search has %d bytes", size)
	}
}

func TestContentsFollowTheReadme(t *testing.T) {
	pages, err := guides.Pages(fstest.MapFS{
		"README.md": {Data: []byte("# Lab\n[](stray.md)\n## Documents\n### For cooks\n[](a/one.md) [](a/a.go) [](b) [](b/2.md)\n" +
			"### For guests\n[](a/two.md) [](a/one.md#x)\n## Licence\n### Terms\n[](stray.md)\n")},
		"stray.md":    {},
		"a/a.go":      {},
		"a/one.md":    {Data: []byte("[](two.md) [](table.md) [](../b/3.md) [](../README.md)")},
		"a/two.md":    {},
		"a/table.md":  {},
		"b/README.md": {Data: []byte("# B & co\n[](1.md) [](2.md) [](3.md)")},
		"b/1.md":      {Data: []byte("[](3.md)")},
		"b/2.md":      {},
		"b/3.md":      {},
	}, nil)
	if err != nil {
		t.Fatal(err)
	}
	want := strings.Fields("docs/index.html docs/a/one.html docs/a/table.html docs/b/index.html docs/b/1.html docs/b/2.html docs/b/3.html docs/a/two.html")
	if got := readingOrder(t, pages); !slices.Equal(got, want) {
		t.Errorf("the order is %v, want %v", got, want)
	}
	const trail = `contents.html#for-cooks">For cooks</a> › <a href="../../docs/b/index.html">B &amp; co</a>`
	if !strings.Contains(string(pages["docs/b/2.html"]), trail) {
		t.Errorf("a chapter lacks %s", trail)
	}
}
