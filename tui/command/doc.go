// Package command is quorumlab's command line. A program that calls [Main] with its own protocols
// gets every command for them: run, sweep, check, step, serve and the others.
//
// A command parses its flags, calls the library and prints the result. It never changes a verdict.
// All commands follow these rules:
//   - Results go to the standard output, and progress and hints to the standard error. With --json
//     the standard output holds one JSON value and nothing else.
//   - The default output shows what the scenario is about, and --verbose shows everything.
//   - Text about runs and verdicts is in the language of --lang. Help, hints and errors are in
//     English.
//   - The exit codes are those that `quorumlab --help` lists. Bad input never causes a panic: the
//     error says what is wrong, where, and what to do.
//   - Colour is only decoration, because a symbol and a word carry every meaning.
//   - Only progress and timings depend on the machine, so the output of `run` for one seed can be
//     compared byte by byte.
//   - The first interrupt stops the work and prints the partial result. The second kills the
//     process.
package command
