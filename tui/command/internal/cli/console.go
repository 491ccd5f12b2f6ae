package cli

import (
	"io"

	"github.com/spf13/cobra"
)

// A Console is where a command prints its result, as text or as JSON.
type Console struct {
	Streams
	// JSON is the value of --json.
	JSON bool
	// WriteJSON writes a result as JSON.
	WriteJSON func(w io.Writer, result any) error
}

// WithJSONFlag adds the flag --json, which makes a command print its result as JSON instead of
// text. It returns the command.
func (c *Console) WithJSONFlag(cmd *cobra.Command) *cobra.Command {
	cmd.Flags().BoolVar(&c.JSON, "json", false, "print the result as JSON")
	return cmd
}

// PrintResult writes result as JSON if --json is set. Otherwise it calls printText, which writes
// the result as text. Callers need not check for write errors, because the output stream remembers
// them and the command then fails.
func (c *Console) PrintResult(result any, printText func()) {
	if c.Progress.Clear(); c.JSON {
		_ = c.WriteJSON(c.Out, result)
	} else {
		printText()
	}
}
