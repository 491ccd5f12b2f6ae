// Package version says which release and commit of quorumlab a program is.
package version

import (
	"cmp"
	"runtime/debug"
)

// Release is the number of the release, by Semantic Versioning. It has a suffix, such as -rc.2, while CHANGELOG.md lists it as unreleased.
const Release = "1.0.0-rc.2"

// Commit returns the VCS revision that the program was built from, with "-modified" if files differed from it.
// If that is unknown, it returns the module's version, or else "(devel)".
func Commit() string {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return "(devel)"
	}
	var revision, suffix string
	for _, s := range info.Settings {
		if s.Key == "vcs.revision" {
			revision = s.Value
		} else if s.Key == "vcs.modified" && s.Value == "true" {
			suffix = "-modified"
		}
	}
	return cmp.Or(revision+suffix, info.Main.Version, "(devel)")
}

// String returns the release and the commit, as --version shows them.
func String() string { return Release + ", commit " + Commit() }
