package clustercmd

import "quorumlab/checker/effort"

// protocolsToTest returns all of the given protocols in a long test run, and only the first
// otherwise.
func protocolsToTest(all ...string) []string { return all[:effort.Of(1, 1, len(all))] }
