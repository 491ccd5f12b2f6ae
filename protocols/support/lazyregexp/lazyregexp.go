// Package lazyregexp delays the compilation of a regular expression until its first use. A command
// uses few of the program's expressions, and compiling all of them slows down its start.
package lazyregexp

import (
	"regexp"
	"sync"
)

// New returns a function that returns the compiled expression. That function is safe for concurrent
// use, and panics if the expression is invalid.
func New(expression string) func() *regexp.Regexp {
	return sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(expression) })
}
