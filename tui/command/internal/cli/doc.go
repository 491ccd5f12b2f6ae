// Package cli holds what all commands share: the output streams, errors that carry an exit code,
// the progress line, and helpers for flags, files and text.
package cli
