package runner

import (
	"bytes"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"regexp"
	"slices"
	"strings"

	"quorumlab/checker/property"
	"quorumlab/protocols/support/hint"
	"quorumlab/scenarios/internal/swarm"
	"quorumlab/scenarios/spec"
)

// LibraryEntry describes one built-in scenario.
type LibraryEntry struct {
	// Name is the scenario's file name without ".yaml".
	Name string `json:"name"`
	// Title is the scenario's one-line summary.
	Title string `json:"title"`
}

// BuiltinNames returns the sorted names of the built-in scenarios, including those that the
// protocols in r.Catalog bring with them.
func (r *Runner) BuiltinNames() []string { return slices.Sorted(maps.Keys(r.scenarioFolders)) }

// titleLine matches the line of a built-in scenario that holds its title.
var titleLine = regexp.MustCompile(`(?m)^title: .*`)

// Library returns the names and titles of the built-in scenarios, sorted by name. It decodes only
// the titles, because validating all scenarios takes seconds.
func (r *Runner) Library() ([]LibraryEntry, error) {
	var entries []LibraryEntry
	for _, name := range r.BuiltinNames() {
		data, err := fs.ReadFile(r.scenarioFolders[name], name+".yaml")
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

// indexScenarios maps the name of each built-in scenario to the folder that contains its file. That
// is either a kit's or a protocol's own folder of scenarios. It returns an
// error if a name occurs twice.
func indexScenarios(kits []Kit) (map[string]fs.FS, error) {
	var folders []fs.FS
	for _, kit := range kits {
		folders = append(folders, kit.Scenarios)
		for _, protocol := range kit.Catalog.Protocols {
			folders = append(folders, protocol.Lab.Scenarios)
		}
	}
	byName := map[string]fs.FS{}
	for _, folder := range slices.DeleteFunc(folders, func(folder fs.FS) bool { return folder == nil }) {
		files, err := fs.Glob(folder, "*.yaml")
		if err != nil {
			return nil, fmt.Errorf("scenarios: %w", err)
		}
		for _, file := range files {
			name := strings.TrimSuffix(file, ".yaml")
			if byName[name] != nil {
				return nil, fmt.Errorf("the library has two scenarios called %s; rename the protocol's own %s", name, file)
			}
			byName[name] = folder
		}
	}
	return byName, nil
}

// LoadBuiltin returns the built-in scenario with the given name. Each override has the form
// path=value and replaces a part of the document. If the name is unknown, the error suggests a
// similar one.
func (r *Runner) LoadBuiltin(name string, overrides ...string) (*spec.Scenario, error) {
	if r.scenarioFolders[name] == nil {
		return nil, fmt.Errorf("no scenario %q; %s", name, hint.For(name, r.BuiltinNames()))
	}
	data, err := fs.ReadFile(r.scenarioFolders[name], name+".yaml")
	if err != nil {
		return nil, fmt.Errorf("scenarios: %w", err)
	}
	return r.Parse(name+".yaml", bytes.NewReader(data), overrides...)
}

// Parse reads a scenario from YAML text. Each override has the form path=value and replaces a part
// of the document. The file name is used only in error messages.
//
// If an override may change what happens, the narration is no longer required to be true, and stops
// where the run departs from the one in the file.
func (r *Runner) Parse(file string, reader io.Reader, overrides ...string) (*spec.Scenario, error) {
	scenario, err := spec.Load(file, reader, r.vocabulary, overrides...)
	if err != nil || !slices.ContainsFunc(overrides, func(override string) bool { return !spec.OverridesExpectation(override) }) {
		return scenario, err
	}
	for i := range scenario.Runs {
		waiveTimeline(&scenario.Runs[i], "timeline.unchecked.overridden")
	}
	if slices.ContainsFunc(scenario.Runs, func(run spec.Run) bool { return run.HasNarration() }) {
		// A file that is valid only with its overrides describes no other run.
		if original, err := spec.Load(file, strings.NewReader(scenario.Text), r.vocabulary); err == nil {
			rememberDescribed(scenario, original)
		}
	}
	return scenario, nil
}

func (r *Runner) newVocabulary() spec.Vocabulary {
	v := spec.Vocabulary{Protocols: r.Protocols(), Programs: r.Programs, Patterns: swarm.PatternNames(), CheckPattern: swarm.CheckPattern}
	if a := r.Applications; a != nil {
		v.Applications, v.WithApplications, v.ApplicationTypes = a.Names, a.Add, a.Types
	}
	for _, d := range property.All() {
		v.Properties = append(v.Properties, d.Name)
	}
	v.Bounds = CheckSettingNames()
	return v
}

// findRun returns the run of a scenario with the given name, or an error if there is none.
func findRun(scenario *spec.Scenario, name string) (*spec.Run, error) {
	if i := scenario.RunIndex(name); i >= 0 {
		return &scenario.Runs[i], nil
	}
	return nil, fmt.Errorf("scenario %s has no run %q", scenario.Name, name)
}

// RunIndex returns the index in scenario.Runs of the run that a user has named. It returns 0 if the
// name is empty, and an error that suggests a similar name if there is no such run.
func RunIndex(scenario *spec.Scenario, name string) (int, error) {
	var names []string
	for i := range scenario.Runs {
		names = append(names, scenario.Runs[i].Name)
	}
	at := slices.Index(names, name)
	if at < 0 && name != "" {
		return 0, fmt.Errorf("%s has no run %q; %s", scenario.Name, name, hint.For(name, names))
	}
	return max(at, 0), nil
}

// SingleRun returns a copy of the scenario that contains only the given run, and no `swarm` section
// for generating random faults. It turns a run whose random faults have been generated into a
// document that can be saved and replayed.
func SingleRun(scenario *spec.Scenario, run spec.Run) *spec.Scenario {
	run.Swarm, run.Scenario = spec.Swarm{}, scenario.Name
	s := &spec.Scenario{Heading: scenario.Heading, Runs: []spec.Run{run}}
	s.Canonical = spec.Render(s)
	return s
}
