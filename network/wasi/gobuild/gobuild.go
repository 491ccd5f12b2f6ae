// Package gobuild compiles a Go program for WASI so that the lab can preempt its goroutines.
//
// It changes no file of the program, of its libraries or of Go. Through `go build -overlay`, the compiler reads
// copies of six files of the standard library, in which locks, channel operations and `go` statements first ask
// the host whether to pause. Only the calls from outside the standard library count.
package gobuild

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"time"

	"quorumlab/network/unixprocess"
)

// Options says what to build.
type Options struct {
	// Dir is the folder of the main package.
	Dir string
	// Tags holds the build tags, between commas.
	Tags string
	// Output is the file that gets the module.
	Output string
	// Exempt lists the import paths of the packages that have no pause points, besides the standard library.
	Exempt []string
	// isTemporary is true if Dir is a temporary module, whose go.mod may be completed, and to which the user's go.work does not apply.
	isTemporary bool
	// IsUntrusted keeps the toolchain from downloading anything, and limits its memory.
	IsUntrusted bool
}

// ErrToolchain is wrapped by the errors that are the machine's fault, and not the program's.
var ErrToolchain = errors.New("the Go toolchain cannot be used")

// CompileError is the output of a build that has failed.
type CompileError string

// Error implements error.
func (e CompileError) Error() string { return string(e) }

// Build writes a module with pause points. If the program does not compile, the error is a CompileError.
func Build(ctx context.Context, o Options) error {
	output, err := filepath.Abs(o.Output)
	if err != nil {
		return err
	}
	work, err := os.MkdirTemp("", "quorumlab-build")
	if err != nil {
		return fmt.Errorf("%w: %w", ErrToolchain, err)
	}
	defer os.RemoveAll(work)
	t := &toolchain{options: o, program: "go"}
	if err := t.findRoot(ctx); err != nil {
		return err
	}
	standard, err := t.run(ctx, "list", "-e", "-find", "std")
	if err != nil {
		return err
	}
	files, err := patchStandardLibrary(t.root, append(strings.Fields(standard), o.Exempt...))
	if err != nil {
		return fmt.Errorf("%w: %w", ErrToolchain, err)
	}
	overlay, err := writeOverlay(work, files)
	if err != nil {
		return fmt.Errorf("%w: %w", ErrToolchain, err)
	}
	// These flags make the module, and so the hashes of its runs, depend only on the source and on the version of Go.
	arguments := []string{"build", "-trimpath", "-buildvcs=false", "-tags=" + o.Tags, "-ldflags=-s", "-overlay", overlay, "-o", output}
	if o.isTemporary {
		arguments = append(arguments, "-mod=mod")
	}
	_, err = t.run(ctx, arguments...)
	return err
}

// IsMain reports whether the package that o names is a main package.
func IsMain(ctx context.Context, o Options) (bool, error) {
	name, err := (&toolchain{options: o, program: "go"}).run(ctx, "list", "-tags="+o.Tags, "-find", "-f", "{{.Name}}")
	return strings.TrimSpace(name) == "main", err
}

// toolchain runs the command `go`.
type toolchain struct {
	options Options
	// program is the command's name or path, and root its GOROOT.
	program, root string
	// environment holds the variables that select that root.
	environment []string
}

// findRoot sets t.root. Go refuses an overlay for files in the module cache, where it also keeps the toolchains that it
// has downloaded, so such a toolchain is reached through a symbolic link.
func (t *toolchain) findRoot(ctx context.Context) error {
	output, err := t.run(ctx, "env", "GOROOT", "GOMODCACHE")
	if err != nil {
		return err
	}
	root, cache, _ := strings.Cut(strings.TrimSpace(output), "\n")
	if t.root = root; !strings.HasPrefix(root, cache+string(filepath.Separator)) {
		return nil
	}
	folder, err := os.UserCacheDir()
	if err != nil {
		return fmt.Errorf("%w: %w", ErrToolchain, err)
	}
	t.root = filepath.Join(folder, "quorumlab", fmt.Sprintf("goroot-%.8x", sha256.Sum256([]byte(root))))
	t.program, t.environment = filepath.Join(t.root, "bin", "go"), []string{"GOROOT=" + t.root, "GOTOOLCHAIN=local"}
	if err := errors.Join(os.MkdirAll(filepath.Dir(t.root), 0o777), os.Symlink(root, t.root)); err != nil && !errors.Is(err, os.ErrExist) {
		return fmt.Errorf("%w: %w", ErrToolchain, err)
	}
	return nil
}

// untrustedKibibytesMax limits the memory of each of the toolchain's processes.
const untrustedKibibytesMax = 2 << 20

// machineFailure matches what `go` says if it lacks a resource, a usable cache, or a module that it may not download.
var machineFailure = regexp.MustCompile(strings.Join([]string{
	syscall.ENOSPC.Error(), syscall.EDQUOT.Error(), syscall.EROFS.Error(), syscall.EACCES.Error(), syscall.EIO.Error(),
	syscall.EAGAIN.Error(), syscall.EMFILE.Error(), "out of memory", "cannot allocate memory", "signal: killed",
	"build cache", "disabled by GOPROXY=off",
}, "|"))

// stringLiteral matches a string that the compiler quotes from the source. It cuts a long one short.
var stringLiteral = regexp.MustCompile(`"(\\.|[^"\\\n])*"?|` + "`[^`]*`")

// blamesMachine reports whether the output of a failed `go` names a cause that is no fault of the source.
func blamesMachine(output string) bool {
	return machineFailure.MatchString(stringLiteral.ReplaceAllString(output, ""))
}

// run runs `go` for WASI, and returns its standard output.
func (t *toolchain) run(ctx context.Context, arguments ...string) (string, error) {
	if _, err := exec.LookPath(t.program); err != nil {
		return "", fmt.Errorf("%w: there is no command `go`\n  hint: install Go, and put it on the PATH", ErrToolchain)
	}
	command := exec.CommandContext(ctx, t.program, arguments...)
	environment := []string{"GOOS=wasip1", "GOARCH=wasm", "CGO_ENABLED=0"}
	if t.options.IsUntrusted {
		script := fmt.Sprintf(`ulimit -d %d 2>/dev/null; exec "$@"`, untrustedKibibytesMax)
		command = exec.CommandContext(ctx, "sh", append([]string{"-c", script, "sh", t.program}, arguments...)...)
		// Only the cache is used then. Its modules were checked when they were downloaded.
		environment = append(environment, "GOPROXY=off", "GOSUMDB=off", "GONOPROXY=none", "GOVCS=*:off", "GOFLAGS=")
	}
	if t.options.isTemporary {
		environment = append(environment, "GOWORK=off")
	}
	var stdout, stderr bytes.Buffer
	command.Dir, command.Stdout, command.Stderr, command.WaitDelay = t.options.Dir, &stdout, &stderr, time.Second
	command.Env = append(append(command.Environ(), environment...), t.environment...)
	killGroupOnCancel(command)
	err := command.Run()
	switch {
	case ctx.Err() != nil:
		return "", context.Cause(ctx)
	case err != nil && (arguments[0] == "env" || blamesMachine(stderr.String())):
		return "", fmt.Errorf("%w: %s", ErrToolchain, bytes.TrimSpace(stderr.Bytes()))
	case err != nil && stderr.Len() > 0:
		return "", CompileError(bytes.TrimSpace(stderr.Bytes()))
	case err != nil:
		return "", fmt.Errorf("%w: %w", ErrToolchain, err)
	}
	return stdout.String(), nil
}

// writeOverlay writes files into a folder, and returns the path of an overlay that puts each in place of its key.
func writeOverlay(folder string, files map[string][]byte) (string, error) {
	replace := map[string]string{}
	for original, text := range files {
		replace[original] = filepath.Join(folder, fmt.Sprint(len(replace), ".go"))
		if err := os.WriteFile(replace[original], text, 0o666); err != nil {
			return "", err
		}
	}
	overlay := filepath.Join(folder, "overlay.json")
	text, _ := json.Marshal(map[string]any{"Replace": replace}) // Strings can always be encoded.
	return overlay, os.WriteFile(overlay, text, 0o666)
}

// killGroupOnCancel makes the end of a command's context stop the compilers that it has started too.
func killGroupOnCancel(command *exec.Cmd) {
	command.SysProcAttr = unixprocess.NewGroup()
	command.Cancel = func() error { return unixprocess.Kill(-command.Process.Pid, syscall.SIGKILL) }
}
