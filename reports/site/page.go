package site

import (
	"cmp"
	"embed"
	"html/template"
	"io"
	"io/fs"

	"quorumlab/scenarios/library"
)

// These are the embedded files of the web pages: the style sheet that all pages share, and the HTML
// body, style sheets and scripts of the page that shows a run.
var (
	//go:embed base.css
	baseStyle string
	//go:embed assets
	assets embed.FS
)

// joinAssets returns the contents of all files in the folder assets with the given extension, in the
// order of their names.
func joinAssets(extension string) string {
	var joined []byte
	names, _ := fs.Glob(assets, "assets/*"+extension) // The pattern is well formed.
	for _, name := range names {
		content, _ := assets.ReadFile(name) // An embedded file can always be read.
		joined = append(joined, content...)
	}
	return string(joined)
}

// Page is a generated web page: the interactive debugger, an exported run or a report.
type Page struct {
	// Title is the title of the document.
	Title string
	// Lang is the code of the page's language, or "" for English.
	Lang string
	// Style is the page's own CSS, which is appended to the style sheet that all pages share.
	Style template.CSS
	// Body is the content of the body element.
	Body template.HTML
	// Data is encoded as JSON and becomes the constant `pageData` in Script.
	Data any
	// LoadsFiles is true if the page's script loads files beside the page.
	LoadsFiles bool
	// Script is the page's own script, or "".
	Script template.JS
}

// pageTemplate is the HTML skeleton of every page. A page that loads no files gets a content
// security policy that forbids all external resources.
const pageTemplate = `<!DOCTYPE html>
<html lang="{{.Lang}}">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
{{if not .LoadsFiles}}<meta http-equiv="Content-Security-Policy" content="default-src 'none'; img-src data:; style-src 'unsafe-inline'; script-src 'unsafe-inline'">
{{else}}<link rel="icon" href="data:,">
{{end}}<title>{{.Title}}</title>
<style>{{.Style}}</style>
</head>
<body>
{{.Body}}{{if .Script}}<script>const pageData = {{.Data}};</script>
<script>{{.Script}}</script>
{{end}}</body>
</html>
`

// Write writes the page as HTML.
func (p Page) Write(w io.Writer) error {
	p.Lang, p.Style = cmp.Or(p.Lang, library.English), template.CSS(baseStyle)+p.Style
	return template.Must(template.New("page").Parse(pageTemplate)).Execute(w, p)
}

// pageData is the data that is embedded in a page that shows runs. Exactly one of its fields is set.
type pageData struct {
	// Home is the content of the site's home page.
	Home *home `json:",omitempty"`
	// Recording is the run that an exported page shows.
	Recording *recording `json:",omitempty"`
}

// stagePage returns the web page on which a user steps through simulated runs. data is embedded in
// the page for its script to read.
func stagePage(data pageData) Page {
	return Page{
		Title: "quorumlab", Style: template.CSS(joinAssets(".css")), Body: template.HTML(joinAssets(".html")),
		Data: data, LoadsFiles: data.Home != nil, Script: template.JS("\"use strict\";\n" + joinAssets(".js") + "start();\n"),
	}
}
