package tui

import (
	"bytes"
	"os"
	"strings"

	tea "charm.land/bubbletea/v2"

	"quorumlab/reports/site"
)

// fileName proposes a name for a file.
func (m *Model) fileName(extension string) string {
	l := m.t.Line()
	name := m.t.Scenario.Name + "-" + l.Run.Name
	if l.Parent != nil {
		name += "-" + l.Name
	}
	return strings.ReplaceAll(name, " ", "-") + extension
}

// newExportChooser offers the forms in which a line can be written: a trace, and those of `export`.
func newExportChooser(m *Model) *chooser {
	c := &chooser{title: "export this branch as"}
	for _, format := range append([]site.Format{{Title: "trace, which replay and step accept", Extension: ".trace.jsonl"}}, site.Formats()...) {
		c.choices = append(c.choices, choice{text: format.Title, then: func(m *Model) tea.Cmd {
			return m.ask("file: ", m.fileName(format.Extension), func(m *Model, file string) tea.Cmd { return m.export(format, file) })
		}})
	}
	return c
}

// export writes the current line to a file, in the background. The format without a name is the trace.
func (m *Model) export(format site.Format, file string) tea.Cmd {
	if file == "" || m.t.Line().Result() == nil {
		m.message = map[bool]string{true: "a file needs a name", false: "the run is still being judged"}[file == ""]
		return nil
	}
	ctx, generation := m.begin("writing " + file)
	t, cut := m.t.Apart(), site.Cut{At: m.t.Step(), Lang: m.options.Lang}
	return func() tea.Msg {
		var out bytes.Buffer
		var err error
		if format.Name == "" {
			err = t.Save(ctx, t.Line(), &out)
		} else {
			err = format.Write(t, cut, &out)
		}
		if err == nil { // a failure leaves no file
			err = os.WriteFile(file, out.Bytes(), 0o666)
		}
		return savedMsg{generation, file, err}
	}
}
