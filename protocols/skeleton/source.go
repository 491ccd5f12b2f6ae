package skeleton

import "embed"

// Source holds the files of this package, which is the template for new protocols. `quorumlab new
// protocol` copies all of them except this one, under a new name. Because the template is an
// ordinary package, it is compiled and tested with the rest of the module.
//
//go:embed *.go *.yaml testdata/*.txtar
var Source embed.FS
