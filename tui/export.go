package tui

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"strings"

	tea "charm.land/bubbletea/v2"

	"quorumlab/protocols/i18n"
	"quorumlab/reports/site"
	"quorumlab/scenarios/stepper"
)

// LinkExtension ends the name of a file that holds a link to a playground.
const LinkExtension = ".link.txt"

const traceExtension = ".trace.jsonl"

// newExportMenu returns the menu of the formats in which the run being viewed can be saved: a
// trace, and the formats of the export command.
func newExportMenu(m *Model) *menu {
	b := m.tree().Branch()
	name := m.tree().Scenario.Name + "-" + b.Run.Name
	if b.Parent != nil {
		name += "-" + b.Name
	}
	formats, lang := &menu{title: i18n.New("terminal.export.title")}, m.options.Lang
	add := func(title i18n.Message, extension string, write branchWriter) {
		formats.items = append(formats.items, Entry{Text: m.render(title), Choose: func() tea.Cmd {
			label, suggestion := m.render(i18n.New("terminal.prompt.file")), UnusedFileName(strings.ReplaceAll(name, " ", "-"), extension)
			m.overlay = newPrompt(label, suggestion, func(file string) tea.Cmd {
				return m.export(file, write, extension)
			})
			return nil
		}})
	}
	if m.tree().IsPlayground() {
		name = "experiment"
		file, refusal := m.tree().Experiment()
		add(i18n.New("terminal.export.scenario"), ".yaml", func(_ context.Context, _ *stepper.Tree, w io.Writer) error {
			_, err := io.WriteString(w, file)
			return err
		})
		formats.items[0].refusal = refusal
		add(i18n.New("terminal.export.link"), LinkExtension, func(_ context.Context, t *stepper.Tree, w io.Writer) error {
			_, err := fmt.Fprintln(w, site.PlaygroundAddress(t))
			return err
		})
	}
	add(i18n.New("terminal.export.trace"), traceExtension, func(ctx context.Context, t *stepper.Tree, w io.Writer) error {
		return t.Save(ctx, t.Branch(), w)
	})
	for _, format := range site.Formats() {
		add(format.Title(), format.Extension, func(_ context.Context, t *stepper.Tree, w io.Writer) error {
			return format.Write(t, site.ExportOptions{At: t.Step(), Lang: lang}, w)
		})
	}
	return formats
}

// UnusedFileName returns name with the extension, and with a number if that file exists.
func UnusedFileName(name, extension string) string {
	file := name + extension
	for number := 2; ; number++ {
		if _, err := os.Lstat(file); err != nil {
			return file
		}
		file = fmt.Sprint(name, "-", number, extension)
	}
}

// savedNotices returns the kinds of file from which the user's work opens again, each with the notice that it has been saved.
func savedNotices(t *stepper.Tree) map[string]string {
	if t.IsPlayground() { // A trace would keep only one of its designs.
		return map[string]string{".yaml": "terminal.export.saved", LinkExtension: "terminal.export.link-written"}
	}
	return map[string]string{traceExtension: "terminal.export.written"}
}

// branchWriter writes the run that the user is viewing in some file format.
type branchWriter func(context.Context, *stepper.Tree, io.Writer) error

// export writes the run being viewed to a file, in the background. If that fails, no file is left.
func (m *Model) export(file string, write branchWriter, extension string) tea.Cmd {
	c := m.controller
	switch {
	case file == "":
		c.Notice = i18n.New("terminal.export.no-name")
		return nil
	case m.tree().Branch().Result() == nil:
		c.Notice = i18n.New("stepper.notice.still-checking")
		return nil
	}
	branch, clone := m.tree().Branch(), m.tree().CloneCurrent()
	save := func(ctx context.Context) (string, error) {
		var content bytes.Buffer
		if err := write(ctx, clone, &content); err != nil {
			return file, err
		}
		return file, os.WriteFile(file, content.Bytes(), 0o666)
	}
	return RunTasks(stepper.StartTask(c, i18n.New("terminal.export.writing", "File", file), save, func(file string, err error) []stepper.Task {
		c.Notice = i18n.New("terminal.export.written", "File", file)
		if err != nil {
			c.Notice = i18n.New("terminal.export.failed", "Error", err)
		} else if notice, keepsWork := savedNotices(c.Tree)[extension]; keepsWork && c.Tree.Branch() == branch {
			c.MarkSaved()
			c.Notice = i18n.New(notice, "File", file)
		}
		return nil
	}))
}
