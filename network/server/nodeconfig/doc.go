// Package nodeconfig reads and validates the configuration of one real node, for package server.
//
// A configuration is either quorumlab's own YAML, which `quorumlab serve --help` shows, or ZooKeeper's
// zoo.cfg together with the -D flags in the environment. One table (settings_table.go) says which of
// ZooKeeper's settings are honoured, harmless or unsupported; settings.md is generated from it. A setting
// that concerns security, quorums or the location of data is never ignored silently.
//
// Errors are of the type *Problem, which points to the offending line. Packages that find an error later
// create one with Config.ErrorAt, and identify the setting by its YAML path, such as $.listen.peers.
package nodeconfig
