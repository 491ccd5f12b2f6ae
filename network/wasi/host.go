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
	"quorumlab/protocols/support/guest"
)

// Host loads the user's own node programs (WASI modules or native executables) from files, and
// keeps each one so that it is compiled only once. The zero value is ready to use, and a Host is
// safe for concurrent use.
type Host struct {
	// Cache is a folder in which compiled modules are kept, because compiling takes seconds. If it
	// is "", nothing is cached on disk.
	Cache string
	// Nearby, if not "", is a folder in which Open looks for a file that is missing, such as that of a trace.
	Nearby string
	// Builtins maps the paths of the programs that are compiled when they are opened to the import paths of their main packages.
	Builtins map[string]string

	lock   sync.Mutex
	opened map[string]external.Program
}

// DefaultCache returns the folder for Host.Cache in the user's cache, or "" if there is none.
func DefaultCache() string {
	folder, err := os.UserCacheDir()
	if err != nil {
		return ""
	}
	return filepath.Join(folder, "quorumlab", "programs")
}

// Open returns the user's node program in the given file. The file must be a WASI module, or a
// native executable that the user has explicitly allowed by an earlier call of Admit.
func (h *Host) Open(file string) (external.Program, error) { return h.open(file, false) }

// Admit loads a program that the user named explicitly, and reports whether it is a native
// executable. Only admitted executables may run outside the sandbox, so that a trace from someone
// else cannot start one.
func (h *Host) Admit(file string) (isNative bool, err error) {
	p, err := h.open(file, true)
	_, isNative = p.(nativeProgram)
	return isNative, err
}

// Forget releases the program in a file, none of whose processes may be running. The next call of Open reads it again.
func (h *Host) Forget(file string) {
	h.lock.Lock()
	defer h.lock.Unlock()
	if m, ok := h.opened[file].(*module); ok {
		_ = m.runtime.Close(context.Background()) // It only frees memory.
	}
	delete(h.opened, file)
}

// open returns the user's node program in file, and loads it on first use. A native executable,
// which runs outside the sandbox, is loaded only if allowNative is true.
func (h *Host) open(file string, allowNative bool) (p external.Program, err error) {
	h.lock.Lock()
	defer h.lock.Unlock()
	if known := h.opened[file]; known != nil {
		return known, nil
	}
	if p, err = h.load(file, allowNative); err != nil {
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

// buildHint is appended to errors about files that are not usable WASI modules.
const buildHint = "\n  hint: build it with `GOOS=wasip1 GOARCH=wasm go build` or `cargo build --target wasm32-wasip1`"

// messageLogHint says how to look at a run of a native program, whose trace cannot be replayed.
const messageLogHint = "\n  hint: read messages.log and node-logs, which `quorumlab test` keeps in runs/WORKLOAD, or with --save beside the trace"

// load reads a user's node program from file, and compiles it if it is WebAssembly. Any other file
// must be a native executable, and is accepted only if allowNative is true.
func (h *Host) load(file string, allowNative bool) (external.Program, error) {
	if main, isBuiltin := h.Builtins[file]; isBuiltin {
		return h.loadBuiltin(main)
	}
	info, err := os.Stat(file)
	if nearby := filepath.Join(h.Nearby, filepath.Base(file)); err != nil && !allowNative && h.Nearby != "" {
		if found, missing := os.Stat(nearby); missing == nil {
			file, info, err = nearby, found, nil
		}
	}
	if errors.Is(err, fs.ErrNotExist) && !allowNative && !filepath.IsAbs(file) { // The path probably comes from a trace.
		return nil, errors.New("no such file\n  hint: put the program beside the trace, or go to the folder in which the run was made")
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
	case external.IsTranscript(code):
		return external.ParseTranscript(code)
	case !allowNative:
		return nil, errors.New("is not WebAssembly, so its runs cannot be repeated" + messageLogHint)
	case info.Mode()&0o111 == 0:
		return nil, errors.New("is neither WebAssembly nor executable" + buildHint + "; a script needs chmod +x")
	}
	path, err := filepath.Abs(file)
	return nativeProgram(path), err
}

// compile turns the code of a WebAssembly module into a runnable program. It instruments the module
// with a counter of executed work, so that an endless loop can be stopped, and compiles it to
// machine code. It also checks that the module is a standalone WASI program.
func (h *Host) compile(code []byte) (external.Program, error) {
	code, err := addFuelMetering(code)
	if err != nil {
		return nil, fmt.Errorf("%w%s", err, buildHint)
	}
	config := wazero.NewRuntimeConfig()
	if cache := h.compilationCache(code); cache != nil {
		config = config.WithCompilationCache(cache)
	}
	ctx := experimental.WithCompilationWorkers(context.Background(), runtime.GOMAXPROCS(0))
	m := &module{runtime: wazero.NewRuntimeWithConfig(ctx, config), isGo: bytes.Contains(code, []byte("runtime.netpoll"))}
	if err := errors.Join(provideWASI(ctx, m.runtime), providePauses(ctx, m.runtime)); err != nil {
		return nil, err
	}
	if m.compiled, err = m.runtime.CompileModule(ctx, code); err != nil {
		return nil, fmt.Errorf("%w%s", err, buildHint)
	}
	for _, f := range m.compiled.ImportedFunctions() {
		if from, name, _ := f.Import(); from == labModuleName && name == pauseFunction {
			m.hasPausePoints = true
		} else if from != wasiModuleName {
			return nil, fmt.Errorf("needs %s.%s, which WASI preview 1 does not have%s", from, name, buildHint)
		}
	}
	switch memory := m.compiled.ExportedMemories()["memory"]; {
	case memory == nil || m.compiled.ExportedFunctions()["_start"] == nil:
		return nil, errors.New("is not a WASI command: it does not export _start and memory" + buildHint)
	case uint64(memory.Min())<<16 > guest.MaxMemory:
		return nil, fmt.Errorf("needs more than %d MiB of memory to start", guest.MaxMemory>>20)
	}
	return m, nil
}

// maxCachedPrograms is the number of compiled modules that the cache keeps. A Go module takes about
// 15 MB.
const maxCachedPrograms = 16

// compilationCache returns the on-disk cache for the machine code compiled from the WebAssembly
// module `code`. It also deletes the caches of the least recently used modules if there are too
// many. The cache only saves time, so the result is nil if caching is disabled or fails.
func (h *Host) compilationCache(code []byte) wazero.CompilationCache {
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
	for _, old := range all[min(len(all), maxCachedPrograms):] {
		_ = os.RemoveAll(filepath.Join(h.Cache, old.Name()))
	}
	return cache
}

// outputBuffers collects the standard output and standard error of a program while it handles one
// simulated event.
type outputBuffers struct{ stdout, stderr []byte }

// logKeepBytes limits what is kept of a program's standard error while it handles one event. A
// single write is cut off at this length. If there are many writes, at least this many bytes are
// kept from both the beginning and the end.
const logKeepBytes = 32 << 10

// print adds text to the collected standard output of a program. It returns false, and adds
// nothing, if the total would exceed guest.MaxOutput.
func (s *outputBuffers) print(text []byte) bool {
	if len(s.stdout)+len(text) > guest.MaxOutput {
		return false
	}
	s.stdout = append(s.stdout, text...)
	return true
}

// log appends text, which a WebAssembly program has written to standard error, to a buffer. When
// the buffer grows too long, only its beginning and end are kept.
func (s *outputBuffers) log(text []byte) {
	if s.stderr = append(s.stderr, text[:min(len(text), logKeepBytes)]...); len(text) > logKeepBytes {
		s.stderr = append(s.stderr, '\n')
	}
	if len(s.stderr) > 4*logKeepBytes {
		s.stderr = slices.Delete(s.stderr, logKeepBytes, len(s.stderr)-logKeepBytes)
	}
}

// takeOutput returns a program's collected output and empties the buffers. The result also holds
// wakeAt, the program's uptime at which it must run again, and failure, the reason why it has
// ended, or "".
func (s *outputBuffers) takeOutput(wakeAt time.Duration, failure string) external.Output {
	out := external.Output{Stdout: string(s.stdout), Stderr: string(s.stderr), Wake: wakeAt, Failure: failure}
	s.stdout, s.stderr = s.stdout[:0], s.stderr[:0]
	return out
}
