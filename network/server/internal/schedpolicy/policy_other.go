//go:build !linux

package schedpolicy

// IsDefault reports false, because this system has no such policies.
func IsDefault() bool { return false }

// SetBatch does nothing on this system.
func SetBatch(bool) error { return nil }
