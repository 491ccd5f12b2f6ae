package runner

import (
	"fmt"
	"io"
	"io/fs"
	"maps"
	"regexp"
	"slices"
	"strings"

	"quorumlab/checker/property"
	"quorumlab/protocols/catalog"
	"quorumlab/protocols/hint"
	"quorumlab/protocols/recipes"
	"quorumlab/scenarios/internal/search"
	"quorumlab/scenarios/library"
	"quorumlab/scenarios/spec"
)

// LibraryEntry is one shipped scenario.
type LibraryEntry struct {
	Name  string `json:"name"`
	Title string `json:"title"`
}

// BuiltinNames lists the names of the shipped scenarios, without reading them.
func (l *Runner) BuiltinNames() []string { return slices.Sorted(maps.Keys(l.shelves)) }

// titleLine is where a shipped scenario has its title.
var titleLine = regexp.MustCompile(`(?m)^title: .*`)

// Library lists the shipped scenarios, by name. It decodes only their titles: checking all
// scenarios takes seconds.
func (l *Runner) Library() ([]LibraryEntry, error) {
	var entries []LibraryEntry
	for _, name := range l.BuiltinNames() {
		data, err := fs.ReadFile(l.shelves[name], name+".yaml")
		if err != nil {
			return nil, fmt.Errorf("scenarios: %w", err)
		}
		entry, title := LibraryEntry{Name: name}, titleLine.Find(data)
		if title != nil {
			head, err := spec.Decode[map[string]string](name+".yaml", title)
			if err != nil {
				return nil, err
			}
			entry.Title = head["title"]
		}
		entries = append(entries, entry)
	}
	return entries, nil
}

// shelve returns the folder of each scenario of the library, by its name: the lab's own
// folder, or that of a protocol.
func shelve(known catalog.Catalog) (map[string]fs.FS, error) {
	shelves := []fs.FS{library.Files}
	for i := range known {
		if its := known[i].Lab.Scenarios; its != nil {
			shelves = append(shelves, its)
		}
	}
	byName := map[string]fs.FS{}
	for _, shelf := range shelves {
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

// LoadBuiltin returns a scenario from the library. Each element of sets is a `path=value` that
// overrides part of the document. If the name is unknown, the error suggests another.
func (l *Runner) LoadBuiltin(name string, sets ...string) (*spec.Scenario, error) {
	if l.shelves[name] == nil {
		return nil, fmt.Errorf("no scenario %q; %s", name, hint.For(name, l.BuiltinNames()))
	}
	data, err := fs.ReadFile(l.shelves[name], name+".yaml")
	if err != nil {
		return nil, fmt.Errorf("scenarios: %w", err)
	}
	return spec.Parse(name+".yaml", data, l.vocabulary, sets...)
}

// Parse reads a scenario that somebody wrote. file is its name for messages.
func (l *Runner) Parse(file string, r io.Reader, sets ...string) (*spec.Scenario, error) {
	return spec.Load(file, r, l.vocabulary, sets...)
}

func vocabulary(known catalog.Catalog) spec.Vocabulary {
	v := spec.Vocabulary{Protocols: known, Applications: recipes.Names(), WithApplications: recipes.WithApplications}
	for _, d := range property.All() {
		v.Properties = append(v.Properties, d.Name)
	}
	for _, bound := range search.ScenarioSettings() {
		v.Bounds = append(v.Bounds, bound.Name)
	}
	return v
}

func runNamed(scenario *spec.Scenario, name string) (*spec.Run, error) {
	for i := range scenario.Runs {
		if scenario.Runs[i].Name == name {
			return &scenario.Runs[i], nil
		}
	}
	return nil, fmt.Errorf("scenario %s has no run %q", scenario.Name, name)
}

// SingleRun returns a single-run scenario with all random choices written out.
func SingleRun(scenario *spec.Scenario, run spec.Run) *spec.Scenario {
	run.Swarm = spec.Swarm{}
	s := &spec.Scenario{Heading: scenario.Heading, Runs: []spec.Run{run}}
	s.Canonical = spec.Render(s)
	return s
}
