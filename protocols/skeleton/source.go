package skeleton

import "embed"

// Source holds the files of this package. `quorumlab new protocol` copies all of them except this
// one, under a new name. The template is thus compiled and tested with the rest of the lab.
//
//go:embed *.go *.yaml testdata/*.txtar
var Source embed.FS
