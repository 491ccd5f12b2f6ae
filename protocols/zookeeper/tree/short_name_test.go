package tree

import "testing"

// TestShortName checks that a picture keeps the part of a znode's name that tells it from its siblings.
func TestShortName(t *testing.T) {
	for path, want := range map[string]string{
		"/lock/_c_0000000000000001-lock-0000000000": "lock-0",
		"/lock/_c_0000000000000005-lock-0000000120": "lock-120",
		"/services/4-000000000000000a":              "4",
		"/a/b100":                                   "b100",
	} {
		if got := ShortName(path); got != want {
			t.Errorf("%s is shown as %q, want %q", path, got, want)
		}
	}
}
