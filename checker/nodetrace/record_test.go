package nodetrace

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// Opening a trace for recording removes an incomplete last line.
func TestIncompleteLastLineIsRemoved(t *testing.T) {
	name := filepath.Join(t.TempDir(), "file")
	long := strings.Repeat("x", 200_000)
	for content, want := range map[string]string{
		"": "", "a\n": "a\n", "a\nb": "a\n", "a": "", "a\n" + long: "a\n", long: "", long + "\n" + long: long + "\n",
	} {
		if err := errors.Join(os.WriteFile(name, []byte(content), 0o600), os.Chmod(name, 0o644)); err != nil {
			t.Fatal(err)
		}
		file, err := openAfterLastLine(name)
		if err != nil {
			t.Fatal(err)
		}
		if err := file.Close(); err != nil {
			t.Fatal(err)
		}
		if info, err := os.Stat(name); err != nil || info.Mode().Perm() != 0o600 {
			t.Errorf("the trace is not private: %v, %v", info, err)
		}
		if got, err := os.ReadFile(name); err != nil || string(got) != want {
			t.Errorf("of %d bytes %d are left: %v", len(content), len(got), err)
		}
	}
}
