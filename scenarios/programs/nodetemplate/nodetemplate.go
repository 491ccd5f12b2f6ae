// Package nodetemplate holds the nodes in other languages that `quorumlab new node` writes. The
// guide protocols/external/languages.md explains them, and the check "templates" of .ci/run builds
// and sweeps them.
package nodetemplate

import (
	"bytes"
	"embed"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"strings"
)

// sources has a folder for each language. The patterns leave out what a build in such a folder writes.
//
//go:embed c/README.md c/Makefile c/*.c c/*.h rust/README.md rust/Cargo.toml rust/src
var sources embed.FS

// scenario is the same for all languages, except for the path of its program, node.wasm.
//
//go:embed scenario.yaml
var scenario []byte

// programs maps each language to the path of the WebAssembly module that its build writes.
var programs = map[string]string{
	"c":    "node.wasm",
	"rust": "target/wasm32-wasip1/release/node.wasm",
}

// Languages returns the languages that have a template, in alphabetical order.
func Languages() []string { return slices.Sorted(maps.Keys(programs)) }

// Files returns the files of a language's template by their paths.
func Files(language string) (map[string][]byte, error) {
	program, isKnown := programs[language]
	if !isKnown {
		return nil, fmt.Errorf("there is no template for the language %q", language)
	}
	files := map[string][]byte{"scenario.yaml": bytes.Replace(scenario, []byte("node.wasm"), []byte(program), 1)}
	err := fs.WalkDir(sources, language, func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		files[strings.TrimPrefix(name, language+"/")], err = sources.ReadFile(name)
		return err
	})
	return files, err
}
