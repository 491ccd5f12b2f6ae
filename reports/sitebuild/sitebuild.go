// Package sitebuild assembles the whole web site: a course, the simulator for browsers, the guides and the report.
package sitebuild

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"quorumlab/network/version"
	"quorumlab/reports"
	"quorumlab/reports/guides"
	"quorumlab/reports/site"
	"quorumlab/scenarios"
	"quorumlab/scenarios/spec"
	"quorumlab/sim/render"
)

const (
	// simulatorFolder holds the program that is compiled to WebAssembly, relative to the module's root.
	simulatorFolder = "reports/site/wasm"
	// versionFile says which build has written a site.
	versionFile = "version.txt"
)

// Base holds the files of a site that only quorumlab's source can give: the simulator and the guides. The keys are their paths.
type Base map[string][]byte

// Compile makes a Base from the checkout in the folder source. It needs the go command.
// The Base has the source files to which the lessons lead.
func Compile(ctx context.Context, source string, lessons []*spec.Scenario) (Base, error) {
	files, err := guides.Pages(os.DirFS(source), lessons)
	if err != nil {
		return nil, err
	}
	files[site.SimulatorFile], err = compileSimulator(ctx, source)
	return files, err
}

// Reuse takes a Base from an existing site, such as that in the archive of a release. It refuses the site of another build,
// whose simulator might play a course differently than this build has checked it.
func Reuse(existing fs.FS) (Base, error) {
	written, err := fs.ReadFile(existing, versionFile)
	if err != nil {
		return nil, err
	}
	if theirs := strings.TrimSpace(string(written)); theirs != version.String() {
		return nil, fmt.Errorf("the site has the version %s, but this program has %s", theirs, version.String())
	}
	files := Base{}
	read := func(name string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			files[name], err = fs.ReadFile(existing, name)
		}
		return err
	}
	for _, root := range []string{site.SimulatorFile, guides.Folder} {
		if err := fs.WalkDir(existing, root, read); err != nil {
			return nil, err
		}
	}
	return files, nil
}

// IsSite reports whether a folder holds a site that Files has made.
func IsSite(folder string) bool {
	_, err := os.Stat(filepath.Join(folder, site.SimulatorFile))
	return err == nil
}

// Files returns all files of the site for the course c, by their paths.
func Files(ctx context.Context, lab *scenarios.Lab, c site.Course, base Base) (map[string][]byte, error) {
	files, err := site.Files(lab, c, len(base[site.SimulatorFile]))
	if err != nil {
		return nil, err
	}
	maps.Copy(files, base)
	files[versionFile] = []byte(version.String() + "\n")
	return files, addReports(ctx, lab, files)
}

// addReports adds the built-in comparison of protocols to the files of a site, in each language. It has one seed, so
// that a site is quick to build.
func addReports(ctx context.Context, lab *scenarios.Lab, files map[string][]byte) error {
	rows, err := reports.ComparisonRows(lab, nil)
	if err != nil {
		return err
	}
	measurements, err := reports.Collect(ctx, lab, rows, []uint64{1}, nil)
	if err != nil {
		return err
	}
	for _, lang := range render.Languages() {
		report := measurements.Summarize("quorumlab report --seeds 1 --lang "+lang, lang)
		err := measurements.WritePages(ctx, lab, report, func(name string, write func(io.Writer) error) error {
			var content bytes.Buffer
			err := write(&content)
			files["report/"+lang+"/"+name] = content.Bytes()
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// compileSimulator returns the content of site.SimulatorFile.
func compileSimulator(ctx context.Context, source string) ([]byte, error) {
	folder, err := os.MkdirTemp("", "quorumlab-site-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(folder)
	built := filepath.Join(folder, "lab.wasm")
	if _, err = runGo(ctx, source, "build", "-buildvcs=false", "-trimpath", "-ldflags=-s -w", "-o", built, "./"+simulatorFolder); err != nil {
		return nil, err
	}
	program, err := os.ReadFile(built)
	if err != nil {
		return nil, err
	}
	root, err := runGo(ctx, source, "env", "GOROOT")
	if err != nil {
		return nil, err
	}
	runtime, err := os.ReadFile(filepath.Join(strings.TrimSpace(string(root)), "lib", "wasm", "wasm_exec.js"))
	return site.SimulatorScript(program, runtime), err
}

// runGo runs the go command in the folder source, with browsers as the target, and returns its output.
func runGo(ctx context.Context, source string, args ...string) ([]byte, error) {
	cmd := exec.CommandContext(ctx, "go", args...)
	cmd.Dir = source
	cmd.Env = append(os.Environ(), "GOWORK=off", "GOOS=js", "GOARCH=wasm")
	var problem strings.Builder
	cmd.Stderr = &problem
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("go %s: %w\n%s", args[0], err, strings.TrimSpace(problem.String()))
	}
	return out, nil
}
