package external

import (
	"path"
	"slices"
	"strings"
)

// crashMessage returns the line of an external program's standard error output that best explains
// why it ended, with the place in its source if the output names one. That is the message of a Go or Rust
// panic, or else the last line that is not part of a stack trace. There must be at least one line.
func crashMessage(log []string) string {
	for i, line := range log {
		switch {
		case strings.Contains(line, "panicked at") && i+1 < len(log): // Rust has the message on the next line
			return line + " " + log[i+1]
		case isGoPanic(line):
			return line + goPanicPlace(log[i+1:])
		}
	}
	for i, line := range slices.Backward(log) {
		if !followsException(line) {
			return line + exceptionPlace(log, i)
		}
	}
	return log[len(log)-1]
}

func isGoPanic(line string) bool {
	return strings.HasPrefix(line, "panic: ") || strings.HasPrefix(line, "fatal error: ")
}

// libraryCalls holds the prefixes of the functions that panic on behalf of their callers.
var libraryCalls = []string{"panic(", "runtime.", "internal/", "sync.", "log.", "reflect.", "math/rand", "time.", "quorumlab/scenarios/assignment/raftlab/"}

// goPanicPlace returns ", at FOLDER/FILE:LINE, from …" for the innermost calls of a Go stack trace that are the program's own, or "".
func goPanicPlace(trace []string) (place string) {
	prefixes := []string{", at ", ", from ", ", from "}
	for i := 1; i < len(trace) && len(prefixes) > 0; i++ {
		if place != "" && hasAnyPrefix(trace[i-1], []string{"goroutine ", "created by "}) {
			break
		}
		at := strings.Index(trace[i], ".go:")
		if at >= 0 && !hasAnyPrefix(trace[i-1], libraryCalls) {
			line, _, _ := strings.Cut(trace[i][at:], " ")
			folder, _, _ := strings.Cut(path.Base(path.Dir(trace[i][:at])), "@")
			place, prefixes = place+prefixes[0]+path.Join(folder, path.Base(trace[i][:at]))+line, prefixes[1:]
		}
	}
	return place
}

// exceptionPlace returns where the exception was raised whose message is log[at], in the words of the program's
// runtime and after a comma, or "". Python names the place before the message, and others after it.
func exceptionPlace(log []string, at int) string {
	if at+1 < len(log) && hasAnyPrefix(log[at+1], []string{"at ", "from "}) {
		return ", " + log[at+1]
	}
	for _, line := range slices.Backward(log[max(0, at-3):at]) {
		if place, ok := strings.CutPrefix(line, `File "`); ok {
			file, rest, _ := strings.Cut(place, `"`)
			return ", at " + path.Base(file) + rest
		}
	}
	return ""
}

// followsException reports whether a line is of a kind that Java, Node.js or Ruby write after the
// message of an exception.
func followsException(line string) bool {
	return hasAnyPrefix(line, []string{"at ", "from ", "... ", "Node.js v"})
}

func hasAnyPrefix(text string, prefixes []string) bool {
	return slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(text, prefix) })
}
