package guides

import (
	"bytes"
	"cmp"
	_ "embed"
	"html/template"
	"strings"

	"quorumlab/reports/site"
)

var (
	//go:embed guides.css
	style string
	//go:embed layout.html.tmpl
	layout string
)

// writePages adds the contents and the search to the pages, and returns the files of all by their paths.
func writePages(pages []*page, c *contents) (map[string][]byte, error) {
	templates := template.Must(template.New("layout").Parse(layout))
	var err error
	execute := func(name string, data any) template.HTML {
		var markup strings.Builder
		err = cmp.Or(err, templates.ExecuteTemplate(&markup, name, data))
		return template.HTML(markup.String())
	}
	contentsPage := &page{Path: Folder + "/contents.html", Title: "Contents", Body: execute("contents", c)}
	searchPage := &page{Path: Folder + "/search.html", Title: "Search", Body: execute("search", searchIndex(c.order)), script: template.JS(searchScript)}
	previous := contentsPage
	for _, document := range c.order {
		previous.Next, document.Previous, document.Next = document, previous, contentsPage
		previous = document
	}
	files := map[string][]byte{}
	for _, p := range append(pages, contentsPage, searchPage) {
		var file bytes.Buffer
		whole := site.Page{Title: p.Title, Style: template.CSS(style), Body: execute("page", p), Script: p.script}
		err = cmp.Or(err, whole.Write(&file))
		files[p.Path] = file.Bytes()
	}
	return files, err
}
