package spec

import "quorumlab/protocols/support/lazyregexp"

// Function names a function of quorumlab's source. A scenario file has it as one string, such as
// "protocols/raft/election.go Node.campaign".
type Function struct {
	// File is the path of the Go file from the module's root, with slashes.
	File string
	// Function is the function's name, as in "decide", or a method's, as in "Node.campaign".
	Function string
}

// functionPattern matches a Function and captures its fields. The path cannot leave the module, and
// neither field needs escaping in a URL.
var functionPattern = lazyregexp.New(`^((?:[\w-]+/)*[\w-]+\.go) +((?:\w+\.)?\w+)$`)

func (f *Function) decode(d *decoder, t *tree) {
	fields := functionPattern().FindStringSubmatch(t.text)
	if fields == nil {
		d.fail(t.position, t.describe(), "the path of a Go file from the module's root, and a function in it",
			"write it as in: protocols/raft/election.go Node.campaign")
		return
	}
	f.File, f.Function = fields[1], fields[2]
}

func (f *Function) encode(encoder) *tree { return newText(f.File + " " + f.Function) }
