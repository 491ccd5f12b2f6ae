//go:build !unix

package privatefile

// resolve returns name, because this system has no users.
func resolve(name string) (resolved string, isFree bool, err error) { return name, false, nil }
