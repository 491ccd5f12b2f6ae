package external

import (
	"strings"

	"quorumlab/protocols"
)

// builtinPrefix begins the name of a Builtin, which scenarios give in place of a file's path.
const builtinPrefix = "quorumlab:"

// IsBuiltin reports whether path is the name of a Builtin, and not that of a file.
func IsBuiltin(path string) bool { return strings.HasPrefix(path, builtinPrefix) }

// Builtin describes a program that the lab compiles from its own source. It needs a disk and streams, and runs
// one of several protocols, which its setting "protocol" selects. Its other settings may be parameters of that.
type Builtin struct {
	// Path is its name in scenarios, for which IsBuiltin is true.
	Path string
	// Package is the import path of its main package.
	Package string
	// Description returns its types and invariants, in place of the function Description.
	Description func() protocols.Protocol
	// Protocols lists the values of the setting "protocol", the default first.
	Protocols []string
	// Keys returns the names of all settings that go with one of the Protocols.
	Keys func(protocol string) []string
	// Configure returns the protocol that the given nodes run with the given settings, and its configuration
	// without Self and Machine. For an invalid value the error is a *protocols.ParameterError.
	Configure func(settings map[string]string, nodes []protocols.NodeID) (protocols.Protocol, protocols.Config, error)
}

// FindBuiltin returns the one of all that has the given path, or nil.
func FindBuiltin(all []Builtin, path string) *Builtin {
	for i := range all {
		if all[i].Path == path {
			return &all[i]
		}
	}
	return nil
}
