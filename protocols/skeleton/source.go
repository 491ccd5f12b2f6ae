package skeleton

import "embed"

// Source holds this folder, which `quorumlab new protocol` copies under another name, all but
// this file. Being a package of the lab, what it writes is compiled and tested with the rest.
//
//go:embed *.go *.yaml testdata/*.txtar
var Source embed.FS
