package scenarios

import (
	"embed"
	"fmt"
	"io"
	"io/fs"
	"strings"

	"quorumlab/protocols"
	"quorumlab/protocols/catalog"
	"quorumlab/protocols/hint"
	"quorumlab/protocols/machine"
	"quorumlab/protocols/recipes"
	"quorumlab/scenarios/language"
)

//go:embed library/*.yaml
var library embed.FS

// Schema is the JSON Schema of scenario files.
//
//go:embed scenario.schema.json
var Schema string

// Entry is one shipped scenario.
type Entry struct {
	Name  string `json:"name"`
	Title string `json:"title"`
}

// Library lists the shipped scenarios, by name.
func (l *Lab) Library() ([]Entry, error) {
	shelves, err := l.shipped()
	if err != nil {
		return nil, err
	}
	entries := make([]Entry, 0, len(shelves))
	for _, name := range sortedKeys(shelves) {
		scenario, err := l.Shipped(name)
		if err != nil {
			return nil, err
		}
		entries = append(entries, Entry{Name: name, Title: scenario.Title})
	}
	return entries, nil
}

// shelves returns the folders that hold the library: the lab's own, and those of protocols.
func (l *Lab) shelves() []fs.FS {
	own, _ := fs.Sub(library, "library") // the name is valid
	all := []fs.FS{own}
	for i := range l.Catalog {
		if its := l.Catalog[i].Scenarios; its != nil {
			all = append(all, its)
		}
	}
	return all
}

// shipped returns the folder of each scenario of the library, by its name.
func (l *Lab) shipped() (map[string]fs.FS, error) {
	byName := map[string]fs.FS{}
	for _, shelf := range l.shelves() {
		files, err := fs.Glob(shelf, "*.yaml")
		if err != nil {
			return nil, fmt.Errorf("scenarios: %w", err)
		}
		for _, file := range files {
			name := strings.TrimSuffix(file, ".yaml")
			if byName[name] != nil {
				return nil, fmt.Errorf("the library has two scenarios called %s; rename the protocol's own %s", name, file)
			}
			byName[name] = shelf
		}
	}
	return byName, nil
}

// Shipped returns a scenario from the library. Each element of sets is a `path=value` that
// overrides part of the document. If the name is unknown, the error suggests another.
func (l *Lab) Shipped(name string, sets ...string) (*language.Scenario, error) {
	shelves, err := l.shipped()
	if err != nil {
		return nil, err
	}
	if shelves[name] == nil {
		return nil, fmt.Errorf("no scenario %q; %s", name, hint.For(name, sortedKeys(shelves)))
	}
	data, err := fs.ReadFile(shelves[name], name+".yaml")
	if err != nil {
		return nil, fmt.Errorf("scenarios: %w", err)
	}
	return language.Parse(name+".yaml", data, l.vocabulary, sets...)
}

// Parse reads a scenario that somebody wrote. file is its name for messages.
func (l *Lab) Parse(file string, r io.Reader, sets ...string) (*language.Scenario, error) {
	return language.Load(file, r, l.vocabulary, sets...)
}

func vocabulary(known catalog.Catalog) language.Vocabulary {
	v := language.Vocabulary{
		Protocols: known, Applications: recipes.Names(), Around: recipes.Around, Programs: programs(),
		Machine: func() protocols.StateMachine { return machine.NewKV() },
	}
	for _, d := range Properties() {
		v.Properties = append(v.Properties, d.Name)
	}
	for _, bound := range bounds() {
		v.Bounds = append(v.Bounds, bound.Name)
	}
	return v
}

func runNamed(scenario *language.Scenario, name string) (*language.Run, error) {
	for i := range scenario.Runs {
		if scenario.Runs[i].Name == name {
			return &scenario.Runs[i], nil
		}
	}
	return nil, fmt.Errorf("scenario %s has no run %q", scenario.Name, name)
}
