// Package guides turns the project's Markdown documents into web pages for the site: the README,
// the guide of each folder, and the tutorial.
//
// It starts at the README and follows every relative link. A link to a source file or a folder gets
// a page too, which shows that file or lists that folder, so no link dangles and the site needs no
// server for the source. The pages have the same layout of folders as the source.
package guides

import (
	"bytes"
	_ "embed"
	"fmt"
	"html/template"
	"io/fs"
	"path"
	"strings"

	"quorumlab/reports/site"
	"quorumlab/scenarios/course"
)

// These are the paths of the entry pages, relative to the site's folder.
const (
	// IndexPage is the page of the README, which links to the guide of each folder.
	IndexPage = Folder + "/index.html"
	// TutorialPage is the table of contents of the tutorial.
	TutorialPage = Folder + "/protocols/tutorial/index.html"
)

const (
	// Folder is the folder of the generated web site that holds the documentation's HTML pages.
	Folder = site.GuidesFolder
	// readme is the name of the document that describes a folder.
	readme = "README.md"
)

// style is the style sheet of the pages.
//
//go:embed guides.css
var style string

// publisher turns documents and source files of this project into HTML pages for its web site. It
// holds the pages made so far.
type publisher struct {
	// source is the root folder of quorumlab's source.
	source fs.FS
	// queue holds the files and folders that are linked to, and have no page yet.
	queue []string
	// pages holds each page by its path in the site. The content is nil while it is in the queue.
	pages map[string][]byte
}

// Pages converts the project's Markdown documents to web pages, and returns the pages by their
// paths in the web site. source is the root folder of quorumlab's source code. It is an error if a
// document links to a file that is not in that folder. The files that the lessons in chapters list
// under `code` get pages too.
func Pages(source fs.FS, chapters []course.Chapter) (map[string][]byte, error) {
	p := &publisher{source: source, pages: map[string][]byte{}}
	if _, err := p.publish(readme); err != nil {
		return nil, err
	}
	for _, f := range listedFunctions(chapters) {
		_, _ = p.publish(f.File) // CheckCode reports a missing file, with its lesson.
	}
	for ; len(p.queue) > 0; p.queue = p.queue[1:] {
		if err := p.writePage(p.queue[0]); err != nil {
			return nil, fmt.Errorf("%s: %w", p.queue[0], err)
		}
	}
	return p.pages, nil
}

// publish queues the named file or folder of the repository to be rendered as a page of the
// documentation website, and returns the page's path. A folder that has a README gets the page of
// that README.
func (p *publisher) publish(name string) (page string, err error) {
	if _, err := fs.Stat(p.source, path.Join(name, readme)); err == nil {
		name = path.Join(name, readme)
	}
	if page, err = p.pagePath(name); err != nil {
		return "", err
	}
	if _, isKnown := p.pages[page]; !isKnown {
		p.pages[page], p.queue = nil, append(p.queue, name)
	}
	return page, nil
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

// link returns the relative URL that leads from the web page of the source file `from` to the page
// of the file or folder `target`. It queues the target's page for generation if necessary.
func (p *publisher) link(from, target string) (string, error) {
	page, err := p.publish(target)
	return siteRoot(path.Join(Folder, from)) + page, err
}

// siteRoot returns the relative URL that leads from the given page to the root folder of the
// generated website.
func siteRoot(page string) string { return strings.Repeat("../", strings.Count(page, "/")) }

// writePage renders the document, source file or folder with the given path as an HTML page of the
// site, and stores it in p.pages.
func (p *publisher) writePage(name string) error {
	page, err := p.pagePath(name)
	if err != nil {
		return err
	}
	title, body, err := p.renderBody(name)
	if err != nil {
		return err
	}
	navigation := fmt.Sprintf(`<nav><a href="%[1]sindex.html">quorumlab</a> <a href="%[1]s%[2]s">Tutorial</a> <a href="%[1]s%[3]s#documents">Guides</a></nav>`,
		siteRoot(page), TutorialPage, IndexPage)
	var content bytes.Buffer
	err = site.Page{Title: title, Style: template.CSS(style), Body: template.HTML(navigation + "\n<main>\n" + body + "</main>\n")}.Write(&content)
	p.pages[page] = content.Bytes()
	return err
}

// renderBody returns the title and the HTML content of the documentation website's page for the
// named document, source file or folder of the repository.
func (p *publisher) renderBody(name string) (title, body string, err error) {
	heading := "<h1>" + template.HTMLEscapeString(name) + "</h1>\n"
	if entries, err := fs.ReadDir(p.source, name); err == nil {
		list, err := p.renderFolder(name, entries)
		return name, heading + list, err
	}
	text, err := fs.ReadFile(p.source, name)
	if err != nil {
		return "", "", err
	}
	if path.Ext(name) == ".md" {
		return p.renderMarkdown(name, text)
	}
	return name, heading + renderSource(name, string(text)), nil
}

// renderFolder returns a list of links to the files in a folder. It leaves out subfolders, which
// would add most of the source to the site.
func (p *publisher) renderFolder(name string, entries []fs.DirEntry) (string, error) {
	var list strings.Builder
	for _, entry := range entries {
		if entry.IsDir() || strings.HasPrefix(entry.Name(), ".") {
			continue
		}
		file := path.Join(name, entry.Name())
		url, err := p.link(file, file)
		if err != nil {
			return "", err
		}
		fmt.Fprintf(&list, "<li><a href=\"%s\">%s</a></li>\n", template.HTMLEscapeString(url), template.HTMLEscapeString(entry.Name()))
	}
	return "<ul>\n" + list.String() + "</ul>\n", nil
}
