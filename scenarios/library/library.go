// Package library holds the scenarios that ship with quorumlab, one YAML file each. The folder zh
// holds the Chinese narration of those that are lessons.
package library

import "embed"

// Files holds the built-in scenarios: NAME.yaml for each scenario, and zh/NAME.yaml for its Chinese
// translation.
//
//go:embed *.yaml zh/*.yaml
var Files embed.FS
