package course

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"quorumlab/protocols/hint"
	"quorumlab/scenarios/library"
	"quorumlab/scenarios/spec"
)

// English is the language of the scenarios themselves.
const English = "en"

// Languages lists the languages in which lessons are narrated.
func Languages() []string { return []string{English, "zh"} }

// Translation returns the named scenario's narration in a language. It is empty for an
// untranslated scenario.
func Translation(scenario, to string) (spec.Translation, error) {
	if !slices.Contains(Languages(), to) {
		return nil, fmt.Errorf("no language %q; %s", to, hint.For(to, Languages()))
	}
	file := to + "/" + scenario + ".yaml"
	data, err := library.Files.ReadFile(file)
	switch {
	case errors.Is(err, fs.ErrNotExist), errors.Is(err, fs.ErrInvalid): // a name that is no name of a file, too
		return nil, nil
	case err != nil:
		return nil, fmt.Errorf("scenarios: %w", err)
	}
	return spec.Decode[spec.Translation](file, data)
}

// Translate returns a scenario that tells its story in a language; what nobody has
// translated stays as it is.
func Translate(s *spec.Scenario, to string) (*spec.Scenario, error) {
	t, err := Translation(s.Name, to)
	if err != nil {
		return nil, err
	}
	return t.Translate(s), nil
}
