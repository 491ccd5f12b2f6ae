//go:build !linux

package schedpolicy

// Current returns Unavailable, because this system has no such policies.
func Current() Policy { return Unavailable }

// Set does nothing on this system.
func Set(Policy) error { return nil }
