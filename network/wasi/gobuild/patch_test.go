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

func TestSourceCannotBlameTheMachine(t *testing.T) {
	for output, want := range map[string]bool{
		`./main.go:5:9: cannot use "a \"permission denied\"" (untyped string constant) as int value`: false,
		"./main.go:5:9: cannot use `build cache` (untyped string constant) as int value":             false,
		`./main.go:3:8: could not import "fmt" (open cache/a1: permission denied)`:                   true,
		`./main.go:5:9: cannot use s (untyped string constant "permission denied: che...) as int`:    false,
		`main.go:5:2: module lookup disabled by GOPROXY=off`:                                         true,
	} {
		if got := blamesMachine(output); got != want {
			t.Errorf("%s: got %v", output, got)
		}
	}
}
