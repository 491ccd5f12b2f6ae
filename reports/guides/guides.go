// Package guides turns the project's Markdown documents into web pages for the site: the README,
// the guide of each folder, and the tutorial.
//
// It starts at the README and follows every relative link. A link to a source file or a folder gets
// a page too, which shows that file or lists that folder, so no link dangles and the site needs no
// server for the source. The pages have the same layout of folders as the source. Two more pages hold
// the contents and the search.
package guides

import (
	"fmt"
	"html/template"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"

	"quorumlab/reports/site"
	"quorumlab/scenarios/spec"
)

const (
	// Folder is the folder of the generated web site that holds the documentation's HTML pages.
	Folder = site.GuidesFolder
	// readme is the name of the document that describes a folder.
	readme = "README.md"
)

// page is a page of the manual.
type page struct {
	// Path is relative to the site's folder.
	Path  string
	Title string
	Body  template.HTML
	// source is the file or folder that the page shows.
	source string
	// sections is empty unless the source is a Markdown document.
	sections []section
	script   template.JS

	// These give the page's place in the contents, if it has one.
	Reader                 *reader
	Parent, Previous, Next *page
	Children               []*page
}

// publisher turns documents and source files of this project into HTML pages for its web site.
type publisher struct {
	// source is the root folder of quorumlab's source.
	source fs.FS
	// queue holds the pages that are linked to, and are not rendered yet.
	queue []*page
	// pages holds each page by its path.
	pages map[string]*page
}

// Pages converts the project's Markdown documents to web pages, and returns the pages by their
// paths in the web site. source is the root folder of quorumlab's source code. It is an error if a
// document links to a file that is not in that folder. The files that the lessons list
// under `code` get pages too.
func Pages(source fs.FS, lessons []*spec.Scenario) (map[string][]byte, error) {
	p := &publisher{source: source, pages: map[string]*page{}}
	overview, err := p.publish(readme)
	if err != nil {
		return nil, err
	}
	for _, f := range listedFunctions(lessons) {
		_, _ = p.publish(f.File) // CheckCode reports a missing file, with its lesson.
	}
	for ; len(p.queue) > 0; p.queue = p.queue[1:] {
		if err := p.render(p.queue[0]); err != nil {
			return nil, fmt.Errorf("%s: %w", p.queue[0].source, err)
		}
	}
	return writePages(slices.Collect(maps.Values(p.pages)), arrange(overview))
}

// publish returns the page of the named file or folder of the repository, and queues it to be rendered
// if it is new. A folder that has a README gets the page of that README.
func (p *publisher) publish(name string) (*page, error) {
	if _, err := fs.Stat(p.source, path.Join(name, readme)); err == nil {
		name = path.Join(name, readme)
	}
	file, err := p.pagePath(name)
	if err != nil {
		return nil, err
	}
	if p.pages[file] == nil {
		p.pages[file] = &page{Path: file, Title: name, source: name}
		p.queue = append(p.queue, p.pages[file])
	}
	return p.pages[file], nil
}

// pagePath returns the path, within the generated website, of the HTML page that shows the named
// file or folder of the repository.
func (p *publisher) pagePath(name string) (string, error) {
	info, err := fs.Stat(p.source, name)
	if name != "." {
		name = strings.TrimPrefix(name, ".") // GitHub Pages and many servers hide a folder such as .github.
	}
	switch {
	case err != nil:
		return "", err
	case info.IsDir():
		return path.Join(Folder, name, "index.html"), nil
	case path.Base(name) == readme:
		return path.Join(Folder, path.Dir(name), "index.html"), nil
	}
	return path.Join(Folder, strings.TrimSuffix(name, ".md")+".html"), nil
}

// Root returns the relative URL that leads from the page to the site's folder.
func (p *page) Root() string { return strings.Repeat("../", strings.Count(p.Path, "/")) }

// render fills a page with its document, source file or folder.
func (p *publisher) render(shown *page) error {
	heading := "<h1>" + template.HTMLEscapeString(shown.source) + "</h1>\n"
	if entries, err := fs.ReadDir(p.source, shown.source); err == nil {
		list, err := p.renderFolder(shown, entries)
		shown.Body = template.HTML(heading + list)
		return err
	}
	text, err := fs.ReadFile(p.source, shown.source)
	if err != nil {
		return err
	}
	if isDocument(shown.source) {
		return p.renderMarkdown(shown, text)
	}
	shown.Body = template.HTML(heading + renderSource(shown.source, string(text)))
	return nil
}

func isDocument(name string) bool { return path.Ext(name) == ".md" }

// renderFolder returns a list of links to the files in a folder. It leaves out subfolders, which
// would add most of the source to the site.
func (p *publisher) renderFolder(folder *page, entries []fs.DirEntry) (string, error) {
	var list strings.Builder
	for _, entry := range entries {
		if entry.IsDir() || strings.HasPrefix(entry.Name(), ".") {
			continue
		}
		file, err := p.publish(path.Join(folder.source, entry.Name()))
		if err != nil {
			return "", err
		}
		fmt.Fprintf(&list, "<li><a href=\"%s\">%s</a></li>\n", template.HTMLEscapeString(folder.Root()+file.Path), template.HTMLEscapeString(entry.Name()))
	}
	return "<ul>\n" + list.String() + "</ul>\n", nil
}
