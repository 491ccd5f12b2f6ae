// Package command is the command line of quorumlab: its verbs, their flags, their output
// and their exit codes. It is the composition root, so it may import every package of the
// module. Only main packages import it: the lab's own, and those of people who add a protocol
// (see [Main]).
//
// Each verb has a file of its own; the comment of its constructor (newRun …) says what
// the verb promises. A verb parses its arguments, calls one method of scenarios.Lab (or
// of checker/explore, checker/history, reports), and prints the result: whatever can be
// computed without terminals and files is computed there, not here. Shared code: show
// (streams.go) prints a result for people or as JSON, scenario.go has the flags of
// scenarios and the line that repeats a run, openTrace (replay.go) distinguishes traces.
//
// Invariants:
//   - Results go to stdout, progress and hints to stderr; with --json stdout
//     holds one JSON object and nothing else.
//   - A verb exits with one of the codes in exit.go. Bad input never panics: the error
//     says where it is, what was found, what was expected, and gives a hint.
//   - Colour is decoration: a glyph and a word carry every meaning.
//   - Without --json only progress and timing figures depend on the machine, so that the
//     output of `run` can be compared byte by byte.
//   - The first interrupt ends the work and lets the verb print what it has;
//     the second kills the process.
//
// Tests of real clusters run the program itself, one process per node. Slow ones have a
// tag: `go test -tags failover -run Failover -v ./tui/command` measures how long a
// cluster does not answer after its leader was killed, and fails if the median of 20 is
// over a second.
package command
