package wasi

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"

	"quorumlab/protocols/external"
)

// loadBuiltin compiles a program for WASI from its current source, and loads it. The Go
// toolchain does nothing if the module in the cache is up to date.
func (h *Host) loadBuiltin(main string) (external.Program, error) {
	if _, err := exec.LookPath("go"); err != nil {
		return nil, errors.New("is built from source, but there is no command `go`\n  hint: install Go, and put it on the PATH")
	}
	source, err := findSource(main)
	if err != nil {
		return nil, err
	}
	folder := h.Cache
	if folder == "" {
		if folder, err = os.MkdirTemp("", "quorumlab"); err != nil {
			return nil, err
		}
		defer os.RemoveAll(folder)
	}
	sum := sha256.Sum256([]byte(source + main))
	file := filepath.Join(folder, fmt.Sprintf("builtin-%x.wasm", sum[:8]))
	// These flags make the module, and so the hashes of its runs, depend only on the source and on
	// the version of Go.
	build := exec.Command("go", "build", "-trimpath", "-buildvcs=false", "-ldflags=-s", "-o", file, main)
	build.Dir, build.Env = source, append(os.Environ(), "GOOS=wasip1", "GOARCH=wasm", "CGO_ENABLED=0", "GOFLAGS=")
	if output, err := build.CombinedOutput(); err != nil {
		return nil, fmt.Errorf("cannot be built in %s: %v\n%s", source, err, bytes.TrimSpace(output))
	}
	return h.load(file, false)
}

// findSource returns a folder from which the Go toolchain finds a package of quorumlab. That is the one
// from which this program was built if it still exists, and otherwise the current folder.
func findSource(importPath string) (string, error) {
	folders := []string{"."}
	if _, file, _, ok := runtime.Caller(0); ok && filepath.IsAbs(file) {
		folders = []string{filepath.Join(file, "../../.."), "."}
	}
	for _, folder := range folders {
		list := exec.Command("go", "list", "-find", importPath)
		if list.Dir = folder; list.Run() == nil {
			return filepath.Abs(folder)
		}
	}
	return "", errors.New("is built from source, which is neither here nor where quorumlab was built\n  hint: run this command in a copy of quorumlab's repository")
}
