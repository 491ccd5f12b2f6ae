package raftlab

import (
	"errors"
	"strings"
	"testing"
	"testing/fstest"
)

func filesOf(texts map[string]string) fstest.MapFS {
	files := fstest.MapFS{}
	for name, text := range texts {
		files[name] = &fstest.MapFile{Data: []byte(text)}
	}
	return files
}

const makeFunction = "\nfunc Make(peers []*labrpc.ClientEnd, me int, p *Persister, applyCh chan ApplyMsg) *Raft { clone(nil) }\n"

func TestLayouts(t *testing.T) {
	for name, c := range map[string]struct {
		files map[string]string
		// has and lacks hold a text that each file of the module must have, or must not.
		has, lacks map[string]string
	}{
		"since 2025": {
			files: map[string]string{
				"src/go.mod":          "module 6.5840\ngo 1.22\nreplace x => /etc\n",
				"src/raft1/raft.go":   `package raft; import ("6.5840/labrpc"; "6.5840/tester1"; "6.5840/util")` + makeFunction,
				"src/raft1/server.go": "package raft\ntype rfsrv struct{}",
				"src/util/util.go":    "package util",
			},
			has:   map[string]string{"solution/src/raft1/raft.go": `tester "` + harnessPackage + `"; "solution/src/util"`, "solution/src/util/" + importFile: harnessPackage},
			lacks: map[string]string{"solution/src/raft1/server.go": "rfsrv", "solution/go.mod": "replace", "solution/src/raft1/" + persisterFile: "Persister"},
		},
		"with additions to the tester": {
			files: map[string]string{
				"src/raft/raft.go":   `package raft; import "../labrpc"; var config, e = Entry{}.Text(), 1` + makeFunction,
				"src/raft/config.go": "package raft\ntype config struct{}\nfunc (c *config) end() {}\ntype Entry struct{}\nfunc (Entry) Text() string { return label() }",
				"src/raft/server.go": "package raft\nimport \"log\"\ntype rfsrv struct{}\nvar prefix string\nfunc label() (log string) { return prefix }",
			},
			has:   map[string]string{"solution/src/raft/config.go": "type Entry", "solution/src/raft/server.go": "var prefix"},
			lacks: map[string]string{"solution/src/raft/config.go": "config", "solution/src/raft/server.go": "import"},
		},
		"with relative imports": {
			files: map[string]string{
				"src/raft/raft.go":      `package raft; import "../labrpc"` + makeFunction,
				"src/raft/persister.go": "package raft\nimport \"sync\"\ntype Persister struct{ sync.Mutex }\nfunc clone(b []byte) {}",
			},
			has:   map[string]string{"solution/src/raft/persister.go": "func clone", "solution/src/raft/" + persisterFile: "type Persister", "solution/go.mod": "go 1.21"},
			lacks: map[string]string{"solution/src/raft/persister.go": "sync"},
		},
	} {
		solution, err := Find(filesOf(c.files), ".")
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		module, err := solution.moduleFiles()
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		for file, text := range c.has {
			if !strings.Contains(string(module[file]), text) {
				t.Errorf("%s: %s lacks %q:\n%s", name, file, text, module[file])
			}
		}
		for file, text := range c.lacks {
			if strings.Contains(string(module[file]), text) {
				t.Errorf("%s: %s has %q:\n%s", name, file, text, module[file])
			}
		}
	}
}

func TestOtherFoldersAreNoSolution(t *testing.T) {
	if _, err := Find(filesOf(map[string]string{"raft.go": "package raft\nfunc Make() {}", "broken.go": "func ("}), "."); !errors.Is(err, ErrNotFound) {
		t.Errorf("the error is %v", err)
	}
}

func TestForgeryIsNoticed(t *testing.T) {
	for code, want := range map[string]error{
		`import "os"; var f = os.Stdout`:            nil,
		`import . "os"; var f = NewFile`:            ErrCouldForge,
		`import _ "unsafe"`:                         ErrCouldForge,
		`import "reflect"; var f = reflect.SliceAt`: ErrCouldForge,
		`var f = v.MethodByName`:                    ErrCouldForge,
		`var f = (`:                                 ErrCouldForge,
		`import _ "golang.org/x/term"`:              ErrCouldForge,
	} {
		if err := findForgery(map[string][]byte{"solution/raft/raft.go": []byte("package raft; " + code)}); !errors.Is(err, want) {
			t.Errorf("%s gives %v", code, err)
		}
	}
}
