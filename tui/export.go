package tui

import (
	"bytes"
	"context"
	"os"
	"strings"

	tea "charm.land/bubbletea/v2"

	"quorumlab/reports/site"
)

// newExportChooser offers the forms in which a line can be written: a trace, and those of `export`.
func newExportChooser(m *Model) *chooser {
	c, name := &chooser{title: "export this branch as"}, m.t.Scenario.Name+"-"+m.t.Branch().Run.Name
	if m.t.Branch().Parent != nil {
		name += "-" + m.t.Branch().Name
	}
	for _, format := range append([]site.Format{{Title: "trace, which replay and step accept", Extension: ".trace.jsonl"}}, site.Formats()...) {
		c.choices = append(c.choices, choice{text: format.Title, then: func() tea.Cmd {
			return m.ask("file: ", strings.ReplaceAll(name, " ", "-")+format.Extension, func(file string) tea.Cmd { return m.export(format, file) })
		}})
	}
	return c
}

// export writes the current line to a file, in the background. The format without a name is the trace.
func (m *Model) export(format site.Format, file string) tea.Cmd {
	if file == "" || m.t.Branch().Result() == nil {
		m.message = map[bool]string{true: "a file needs a name", false: "the run is still being judged"}[file == ""]
		return nil
	}
	t, cut := m.t.CloneCurrent(), site.ExportOptions{At: m.t.Step(), Lang: m.options.Lang}
	return background(m, "writing "+file, func(ctx context.Context) (_ string, err error) {
		var out bytes.Buffer
		if format.Name == "" {
			err = t.Save(ctx, t.Branch(), &out)
		} else {
			err = format.Write(t, cut, &out)
		}
		if err == nil { // a failure leaves no file
			err = os.WriteFile(file, out.Bytes(), 0o666)
		}
		return file, err
	}, func(file string, err error) tea.Cmd {
		if m.message = "written: " + file; err != nil {
			m.message = "not written: " + err.Error()
		}
		return nil
	})
}
