package command

import (
	"flag"

	"github.com/rogpeppe/go-internal/testscript"

	"quorumlab/sim/render/rendertest"
)

// says implements the script command `[!] says [-lang=CODE] [-count=N] [-in=FILE] PATTERN`. It is
// like stdout, but <ID Name=regexp ...> in PATTERN stands for the catalogue's message ID; see package
// rendertest. With -in, it reads a file or stderr instead.
func says(ts *testscript.TestScript, neg bool, args []string) {
	flags := flag.NewFlagSet("says", flag.ContinueOnError)
	lang, count := flags.String("lang", "en", ""), flags.Int("count", 0, "")
	file := flags.String("in", "stdout", "")
	if flags.Parse(args) != nil || flags.NArg() != 1 || *count < 0 || neg && *count > 0 {
		ts.Fatalf("usage: [!] says [-lang=CODE] [-count=N] [-in=FILE] PATTERN")
	}
	if !rendertest.NamesMessage(flags.Arg(0)) {
		ts.Fatalf("%q names no message; write <ID>, or use stdout", flags.Arg(0))
	}
	pattern, err := rendertest.Compile(*lang, flags.Arg(0))
	ts.Check(err)
	found := pattern.FindAllString(ts.ReadFile(*file), -1)
	switch {
	case neg && len(found) > 0:
		ts.Fatalf("unexpected match in %s: %s", *file, found[0])
	case !neg && len(found) == 0:
		ts.Fatalf("no match in %s for %#q", *file, pattern)
	case *count > 0 && len(found) != *count:
		ts.Fatalf("%d matches in %s for %#q, want %d", len(found), *file, pattern, *count)
	}
}
