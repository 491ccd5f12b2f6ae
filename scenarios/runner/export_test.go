package runner

import (
	"quorumlab/protocols"
)

// BuiltinKits is builtin.Kits, which only an external test can import.
var BuiltinKits func(own ...protocols.Protocol) []Kit
