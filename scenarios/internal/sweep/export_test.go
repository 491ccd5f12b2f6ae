package sweep

import (
	"quorumlab/protocols"
	"quorumlab/scenarios/runner"
)

// BuiltinKits is builtin.Kits, which only an external test can import.
var BuiltinKits func(own ...protocols.Protocol) []runner.Kit
