//go:build !unix

package privatefile

import "os"

// Resolve returns name, because this system has no users.
func Resolve(name string) (string, error) { return name, nil }

func hasName(*os.File, string) bool { return true }
