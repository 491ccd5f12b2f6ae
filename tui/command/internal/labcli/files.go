package labcli

import (
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"quorumlab/checker/history"
	"quorumlab/checker/history/historyfile"
	"quorumlab/sim/trace"
	"quorumlab/tui/command/internal/cli"
	"quorumlab/tui/command/internal/scaffold"
)

// InsertBeforeExtension returns the file name with text inserted before its extension. The suffix
// ".trace.jsonl" counts as one extension.
func InsertBeforeExtension(name, text string) string {
	extension := filepath.Ext(name)
	if strings.HasSuffix(name, trace.Extension) {
		extension = trace.Extension
	}
	return strings.TrimSuffix(name, extension) + text + extension
}

// ReadHistory reads a history of client operations from the named file, in quorumlab's or one of
// Jepsen's formats. The report describes the file: its format, recorded faults and irregularities.
func ReadHistory(name string, options historyfile.DecodeOptions) (ops history.History, report historyfile.Report, err error) {
	ops, err = cli.ReadFile(name, func(r io.Reader) (ops history.History, err error) {
		ops, report, err = historyfile.Decode(r, options)
		return ops, err
	})
	return ops, report, err
}

// WriteNewFolder writes files into a new or empty folder, and lists them. A copy of quorumlab takes one line.
func (e *Env) WriteNewFolder(folder string, files map[string][]byte) error {
	if entries, _ := os.ReadDir(folder); len(entries) > 0 {
		return cli.UsageError("name a new or empty folder", "%s is not empty", folder)
	}
	if err := cli.WriteFiles(folder, files); err != nil {
		return err
	}
	names := slices.Sorted(maps.Keys(files))
	for i, name := range names {
		if strings.HasPrefix(filepath.ToSlash(name), scaffold.LabFolder) {
			names[i] = scaffold.LabFolder
		}
	}
	for _, name := range slices.Compact(names) {
		fmt.Fprintln(e.Out, filepath.Join(folder, name))
	}
	return nil
}
