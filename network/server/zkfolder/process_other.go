//go:build !linux

package zkfolder

// findServer finds no process on this system.
func findServer([]string) string { return "" }

// isOpenForWriting cannot tell on this system.
func isOpenForWriting(string) bool { return false }
