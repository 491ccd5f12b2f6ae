package wasi

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/tetratelabs/wazero"
	"github.com/tetratelabs/wazero/experimental"

	"quorumlab/protocols/external"
)

// Host opens programs, each once. It may be used by many goroutines at once.
type Host struct {
	// Cache is a folder for compiled programs, since compiling takes seconds; "" for none.
	Cache string

	lock   sync.Mutex
	opened map[string]external.Program
}

// Open returns the WASI program in a file, or the executable that Admit has accepted.
func (h *Host) Open(file string) (external.Program, error) { return h.open(file, false) }

// Admit opens a program that the user has named, and reports whether it is native. Only such a
// one may run outside the sandbox: a trace from somebody else must not start an executable.
func (h *Host) Admit(file string) (isNative bool, err error) {
	p, err := h.open(file, true)
	_, isNative = p.(native)
	return isNative, err
}

func (h *Host) open(file string, trusted bool) (p external.Program, err error) {
	h.lock.Lock()
	defer h.lock.Unlock()
	if known := h.opened[file]; known != nil {
		return known, nil
	}
	if p, err = h.load(file, trusted); err != nil {
		if path, ok := errors.AsType[*fs.PathError](err); ok {
			err = path.Err
		}
		return nil, fmt.Errorf("program %s: %w", file, err)
	}
	if h.opened == nil {
		h.opened = map[string]external.Program{}
	}
	h.opened[file] = p
	return p, nil
}

const buildHint = "\n  hint: build it with `GOOS=wasip1 GOARCH=wasm go build` or `cargo build --target wasm32-wasip1`"

func (h *Host) load(file string, trusted bool) (external.Program, error) {
	info, err := os.Stat(file)
	if errors.Is(err, fs.ErrNotExist) && !trusted && !filepath.IsAbs(file) { // a trace names it
		return nil, errors.New("no such file\n  hint: a trace names its program as the run did: replay it in the same folder")
	}
	if err != nil {
		return nil, err
	}
	if !info.Mode().IsRegular() {
		return nil, errors.New("is not a file" + buildHint)
	}
	code, err := os.ReadFile(file)
	switch {
	case err != nil:
		return nil, err
	case bytes.HasPrefix(code, []byte("\x00asm")):
		return h.compile(code)
	case !trusted:
		return nil, errors.New("is not WebAssembly, so its runs cannot be repeated" + buildHint)
	case info.Mode()&0o111 == 0:
		return nil, errors.New("is neither WebAssembly nor executable" + buildHint + "; a script needs chmod +x")
	}
	path, err := filepath.Abs(file)
	return native(path), err
}

// compile makes machine code of a module, and checks that it is a WASI command.
func (h *Host) compile(code []byte) (external.Program, error) {
	code, err := metered(code)
	if err != nil {
		return nil, fmt.Errorf("%w%s", err, buildHint)
	}
	config := wazero.NewRuntimeConfig()
	if cache := h.cacheOf(code); cache != nil {
		config = config.WithCompilationCache(cache)
	}
	ctx := experimental.WithCompilationWorkers(context.Background(), runtime.GOMAXPROCS(0))
	m := &module{runtime: wazero.NewRuntimeWithConfig(ctx, config), isGo: bytes.Contains(code, []byte("runtime.netpoll"))}
	if err := provideWASI(ctx, m.runtime); err != nil {
		return nil, err
	}
	if m.compiled, err = m.runtime.CompileModule(ctx, code); err != nil {
		return nil, fmt.Errorf("%w%s", err, buildHint)
	}
	for _, f := range m.compiled.ImportedFunctions() {
		if from, name, _ := f.Import(); from != wasi {
			return nil, fmt.Errorf("needs %s.%s, which WASI preview 1 does not have%s", from, name, buildHint)
		}
	}
	switch memory := m.compiled.ExportedMemories()["memory"]; {
	case memory == nil || m.compiled.ExportedFunctions()["_start"] == nil:
		return nil, errors.New("is not a WASI command: it does not export _start and memory" + buildHint)
	case uint64(memory.Min())<<16 > external.MemoryMost:
		return nil, fmt.Errorf("needs more than %d MiB of memory to start", external.MemoryMost>>20)
	}
	return m, nil
}

// cachedMost is how many programs the cache keeps. One in Go takes about 15 MB.
const cachedMost = 16

// cacheOf returns the cache for one module, nil if there can be none, and removes those that
// were not used for longest. It only saves time, so its errors are ignored.
func (h *Host) cacheOf(code []byte) wazero.CompilationCache {
	if h.Cache == "" {
		return nil
	}
	folder := filepath.Join(h.Cache, fmt.Sprintf("%x.compiled", sha256.Sum256(code)))
	cache, err := wazero.NewCompilationCacheWithDir(folder)
	if err != nil || os.Chtimes(folder, time.Now(), time.Now()) != nil {
		return nil
	}
	entries, _ := os.ReadDir(h.Cache)
	var all []fs.FileInfo
	for _, entry := range entries {
		if info, err := entry.Info(); err == nil && strings.HasSuffix(info.Name(), ".compiled") {
			all = append(all, info)
		}
	}
	slices.SortFunc(all, func(a, b fs.FileInfo) int { return cmp.Compare(b.ModTime().UnixNano(), a.ModTime().UnixNano()) })
	for _, old := range all[min(len(all), cachedMost):] {
		_ = os.RemoveAll(filepath.Join(h.Cache, old.Name()))
	}
	return cache
}

// streams collects what a process writes in one step.
type streams struct{ stdout, stderr []byte }

// logMost is how many bytes of the beginning of a step's log are kept, and at least as many of its end.
const logMost = 32 << 10

// print adds to standard output, and reports false if that is too much.
func (s *streams) print(text []byte) bool {
	if len(s.stdout)+len(text) > external.OutputMost {
		return false
	}
	s.stdout = append(s.stdout, text...)
	return true
}

func (s *streams) log(text []byte) {
	if s.stderr = append(s.stderr, text[:min(len(text), logMost)]...); len(text) > logMost {
		s.stderr = append(s.stderr, '\n')
	}
	if len(s.stderr) > 4*logMost {
		s.stderr = slices.Delete(s.stderr, logMost, len(s.stderr)-logMost)
	}
}

// take returns what was written, and begins the next step.
func (s *streams) take(wake time.Duration, failure string) external.Output {
	out := external.Output{Stdout: string(s.stdout), Stderr: string(s.stderr), Wake: wake, Failure: failure}
	s.stdout, s.stderr = s.stdout[:0], s.stderr[:0]
	return out
}
