package labcli

import (
	"io"
	"path/filepath"
	"strings"

	"quorumlab/checker/history"
	"quorumlab/checker/history/historyfile"
	"quorumlab/sim/trace"
	"quorumlab/tui/command/internal/cli"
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
