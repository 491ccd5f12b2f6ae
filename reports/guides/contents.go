package guides

import (
	"path"
	"slices"
	"strings"
)

// readersID is the ID of the README's section whose subsections list the documents for each reader.
const readersID = "documents"

// contents is the table of contents of the manual.
type contents struct {
	// Overview is the page of the README.
	Overview *page
	Readers  []*reader
	// order holds the documents in the order of reading.
	order []*page
}

// reader is a kind of user, with the documents for them.
type reader struct {
	ID, Title string
	Pages     []*page
}

// arrange derives the contents from the README's lists, and gives each document its place in them. A document
// that several lists name stands in the first.
func arrange(overview *page) *contents {
	var lists []section
	var listed []*page
	isInside := false
	for _, s := range overview.sections {
		if s.level <= 2 {
			isInside = s.id == readersID
		} else if isInside {
			lists, listed = append(lists, s), append(listed, s.links...)
		}
	}
	c := &contents{Overview: overview, order: []*page{overview}}
	for _, list := range lists {
		r := &reader{ID: list.id, Title: list.heading}
		for _, document := range list.links {
			if c.lacks(document) {
				document.Reader, r.Pages = r, append(r.Pages, document)
				c.add(document, listed)
			}
		}
		c.Readers = append(c.Readers, r)
	}
	return c
}

// lacks reports whether p is a document that has no place yet.
func (c *contents) lacks(p *page) bool {
	return isDocument(p.source) && p != c.Overview && p.Reader == nil
}

// add appends a document to the order of reading. The documents in its folder or below that it links to
// become its children. Only a README also takes those that are listed later, so that a tutorial has all its chapters.
func (c *contents) add(parent *page, listed []*page) {
	c.order = append(c.order, parent)
	folder, name := path.Split(parent.source)
	for _, s := range parent.sections {
		for _, child := range s.links {
			if c.lacks(child) && strings.HasPrefix(child.source, folder) && (name == readme || !slices.Contains(listed, child)) {
				child.Reader, child.Parent, parent.Children = parent.Reader, parent, append(parent.Children, child)
			}
		}
	}
	for _, child := range parent.Children {
		c.add(child, listed)
	}
}
