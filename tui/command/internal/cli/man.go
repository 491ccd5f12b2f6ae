package cli

import (
	"cmp"
	"io"
	"os"
	"strings"
	"sync"

	"github.com/spf13/cobra"
	"github.com/spf13/cobra/doc"
)

// newMan returns the command `man`, which writes a manual page for each command.
func newMan(s Streams) *cobra.Command {
	return &cobra.Command{
		Use:     "man FOLDER",
		Short:   "Write the manual pages of all commands to a folder",
		Long:    "Man writes one page per command. The pages are dated SOURCE_DATE_EPOCH, if it is set.",
		Example: "  quorumlab man ~/.local/share/man/man1 && man quorumlab-run",
		Args:    OneArg("a folder"),
		RunE: func(cmd *cobra.Command, args []string) error {
			folder := args[0]
			completeHelp(cmd.Root())
			header := &doc.GenManHeader{Section: "1", Source: ProgramName, Manual: ProgramName}
			if err := cmp.Or(os.MkdirAll(folder, 0o777), doc.GenManTree(cmd.Root(), header, folder)); err != nil {
				return FileError(folder, err)
			}
			s.Hint("man -l %s", QuoteArgument(folder+"/"+ProgramName+".1"))
			return nil
		},
	}
}

// AppendToHelp appends the result of text to the long description of a subcommand when its help or
// its manual page is first needed. It is for text that would otherwise slow down every command's start.
func AppendToHelp(cmd *cobra.Command, text func() string) {
	complete := sync.OnceFunc(func() { cmd.Long += text() })
	cmd.SetHelpFunc(func(shown *cobra.Command, args []string) {
		complete()
		cmd.Parent().HelpFunc()(shown, args)
	})
}

// completeHelp adds the text of AppendToHelp to a command and all below it, by showing their help to nobody.
func completeHelp(cmd *cobra.Command) {
	defer cmd.SetOut(cmd.OutOrStdout())
	cmd.SetOut(io.Discard)
	cmd.HelpFunc()(cmd, nil)
	for _, subcommand := range cmd.Commands() {
		completeHelp(subcommand)
	}
}

// InsertIntoHelp adds paragraphs, which end with an empty line, before the last one of a command's help.
func InsertIntoHelp(cmd *cobra.Command, paragraphs string) {
	before, last, _ := strings.CutLast(cmd.Long, "\n\n")
	cmd.Long = before + "\n\n" + paragraphs + last
}
