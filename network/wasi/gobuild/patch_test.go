package gobuild

import (
	"bytes"
	"os"
	"testing"
)

// A new version of Go may rename a function. The script `preempt` of tui/command runs a program that has been built.
func TestStandardLibraryGetsPausePointsAndKeepsItsLines(t *testing.T) {
	tools := &toolchain{program: "go"}
	if err := tools.findRoot(t.Context()); err != nil {
		t.Fatal(err)
	}
	files, err := patchStandardLibrary(tools.root, nil)
	if err != nil {
		t.Fatal(err)
	}
	for name, text := range files {
		if original, err := os.ReadFile(name); err == nil && (bytes.Equal(text, original) || bytes.Count(text, []byte("\n")) != bytes.Count(original, []byte("\n"))) {
			t.Errorf("%s is unchanged, or has other lines", name)
		}
	}
	if _, err := insertPausePoints([]byte("package sync"), pausePoints["sync/mutex.go"]); err == nil {
		t.Error("a file without the functions is accepted")
	}
}
