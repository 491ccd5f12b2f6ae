package site

import (
	"cmp"
	_ "embed"
	"html/template"
	"io"

	"quorumlab/scenarios/course"
)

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

// Page is a web page of the lab.
type Page struct {
	Title, Lang string
	Style       template.CSS // after the style that all pages share
	Body        template.HTML
	// Data becomes the script's constant `recording`. Loads names scripts beside the page,
	// which run before Script.
	Data        any
	ScriptFiles []string
	Script      template.JS
}

const pageTemplate = `<!DOCTYPE html>
<html lang="{{.Lang}}">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
{{if not .Loads}}<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'; script-src 'unsafe-inline'">
{{else}}<link rel="icon" href="data:,">
{{end}}<title>{{.Title}}</title>
<style>{{.Style}}</style>
</head>
<body>
{{.Body}}{{range .Loads}}<script src="{{.}}"></script>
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

// StepperPage returns the stepper's page; it loads the scripts named, which provide the simulator.
func StepperPage(loads ...string) Page {
	return Page{Title: "quorumlab", Style: template.CSS(stepperStyle), Body: template.HTML(stepperBody), ScriptFiles: loads, Script: template.JS(stepperScript)}
}
