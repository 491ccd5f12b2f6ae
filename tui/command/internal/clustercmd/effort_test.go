package clustercmd

import "quorumlab/checker/effort"

// tried returns which of some protocols a test has real clusters of: all in the long run, the first
// in the usual one.
func tried(all ...string) []string { return all[:effort.Of(1, 1, len(all))] }
