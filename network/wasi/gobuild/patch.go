package gobuild

import (
	_ "embed"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// pausePoint is a statement that is inserted into a function of the standard library.
type pausePoint struct {
	// function is its name, with the receiver's type for a method.
	function string
	// statement is inserted at the function's start, or before its last statement if isLast is true.
	statement string
	isLast    bool
}

// A function that asks for its caller's address is never inlined, so that address belongs to the user's line.
const (
	pauseNow    = "labPause(labsys.GetCallerPC());"
	pauseAtEnd  = "defer labPause(labsys.GetCallerPC());"
	importOfSys = `; import labsys "internal/runtime/sys"`
)

// pausePoints lists the pause points by file. A pause before each operation suffices for a program without data
// races. The one after Unlock is for programs that go on to read what the lock protects.
var pausePoints = map[string][]pausePoint{
	"sync/mutex.go": {{function: "Mutex.Lock", statement: pauseNow}, {function: "Mutex.Unlock", statement: pauseAtEnd}},
	"sync/rwmutex.go": {
		{function: "RWMutex.Lock", statement: pauseNow},
		{function: "RWMutex.RLock", statement: pauseNow},
		{function: "RWMutex.Unlock", statement: pauseAtEnd},
		{function: "RWMutex.RUnlock", statement: pauseAtEnd},
	},
	"sync/cond.go": {{function: "Cond.Wait", statement: pauseNow, isLast: true}},
	"runtime/chan.go": {
		{function: "chansend1", statement: pauseNow},
		{function: "chanrecv1", statement: pauseNow},
		{function: "chanrecv2", statement: pauseNow},
		{function: "selectnbsend", statement: pauseNow},
		{function: "selectnbrecv", statement: pauseNow},
		{function: "closechan", statement: pauseNow},
	},
	"runtime/select.go": {{function: "selectgo", statement: pauseNow}},
	"runtime/proc.go":   {{function: "newproc", statement: "fn = labStart(fn, labsys.GetCallerPC());"}},
}

// These files are added to packages of the standard library. The runtime may not allocate closures, and
// package sync cannot import time, so package os does the work.
var (
	//go:embed runtime.go.txt
	runtimeFile string
	//go:embed os.go.txt
	osFile string
)

const syncFile = "package sync\n\nimport \"runtime\"\n\nfunc labPause(pc uintptr) { runtime.LabPause(pc) }\n"

// patchStandardLibrary returns the changed and the added files of the standard library in root, by their paths.
// exempt lists the packages whose calls never pause.
func patchStandardLibrary(root string, exempt []string) (map[string][]byte, error) {
	source := filepath.Join(root, "src")
	files := map[string][]byte{
		filepath.Join(source, "runtime", "quorumlab.go"): []byte(runtimeFile),
		filepath.Join(source, "sync", "quorumlab.go"):    []byte(syncFile),
		filepath.Join(source, "os", "quorumlab.go"):      []byte(strings.Replace(osFile, "EXEMPT", strconv.Quote(" "+strings.Join(exempt, " ")+" "), 1)),
	}
	for name, points := range pausePoints {
		file := filepath.Join(source, name)
		text, err := os.ReadFile(file)
		if err == nil {
			files[file], err = insertPausePoints(text, points)
		}
		if err != nil {
			return nil, fmt.Errorf("this version of Go cannot get pause points: %s: %w\n  hint: use the version in quorumlab's go.mod", file, err)
		}
	}
	return files, nil
}

// insertPausePoints returns a Go file with the given statements. No line changes its number.
func insertPausePoints(text []byte, points []pausePoint) ([]byte, error) {
	file, err := parser.ParseFile(token.NewFileSet(), "", text, parser.SkipObjectResolution)
	if err != nil {
		return nil, err
	}
	inserted := 0
	for _, declaration := range slices.Backward(file.Decls) {
		function, ok := declaration.(*ast.FuncDecl)
		at := slices.IndexFunc(points, func(p pausePoint) bool { return ok && p.function == nameOf(function) })
		if at < 0 || function.Body == nil {
			continue
		}
		position := function.Body.Lbrace + 1
		if points[at].isLast {
			position = function.Body.List[len(function.Body.List)-1].Pos()
		}
		text = slices.Insert(text, int(position-file.FileStart), []byte(points[at].statement)...)
		inserted++
	}
	if inserted < len(points) {
		return nil, fmt.Errorf("found only %d of the %d functions", inserted, len(points))
	}
	return slices.Insert(text, int(file.Name.End()-file.FileStart), []byte(importOfSys)...), nil
}

// nameOf returns the name of a function, as in pausePoint.function.
func nameOf(function *ast.FuncDecl) string {
	if function.Recv != nil {
		if pointer, ok := function.Recv.List[0].Type.(*ast.StarExpr); ok {
			return fmt.Sprint(pointer.X, ".", function.Name)
		}
	}
	return function.Name.Name
}
