package site

import (
	"cmp"
	_ "embed"
	"html/template"
	"io"

	"quorumlab/scenarios/course"
)

// These are the embedded files of the web pages: the style sheet that all pages share, and the
// style sheet, HTML body and script of the interactive debugger.
var (
	//go:embed base.css
	baseStyle string
	//go:embed stepper.css
	stepperStyle string
	//go:embed stepper.html
	stepperBody string
	//go:embed stepper.js
	stepperScript string
)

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
	// Data is encoded as JSON and becomes the constant `recording` in Script.
	Data any
	// ScriptFiles names files beside the page that are loaded before Script.
	ScriptFiles []string
	// Script is the page's own script, or "".
	Script template.JS
}

// pageTemplate is the HTML skeleton of every page. A page that loads no script files gets a content
// security policy that forbids all external resources.
const pageTemplate = `<!DOCTYPE html>
<html lang="{{.Lang}}">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
{{if not .ScriptFiles}}<meta http-equiv="Content-Security-Policy" content="default-src 'none'; img-src data:; style-src 'unsafe-inline'; script-src 'unsafe-inline'">
{{else}}<link rel="icon" href="data:,">
{{end}}<title>{{.Title}}</title>
<style>{{.Style}}</style>
</head>
<body>
{{.Body}}{{range .ScriptFiles}}<script src="{{.}}"></script>
{{end}}{{if .Script}}<script>const recording = {{.Data}};</script>
<script>{{.Script}}</script>
{{end}}</body>
</html>
`

// Write writes the page as HTML.
func (p Page) Write(w io.Writer) error {
	p.Lang, p.Style = cmp.Or(p.Lang, course.English), template.CSS(baseStyle)+p.Style
	return template.Must(template.New("page").Parse(pageTemplate)).Execute(w, p)
}

// StepperPage returns the web page for stepping through runs. scriptFiles names the JavaScript
// files that load the simulator; a page that only shows an exported run needs none.
func StepperPage(scriptFiles ...string) Page {
	return Page{Title: "quorumlab", Style: template.CSS(stepperStyle), Body: template.HTML(stepperBody), ScriptFiles: scriptFiles, Script: template.JS(stepperScript)}
}
