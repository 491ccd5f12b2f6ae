package library

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"quorumlab/protocols/support/hint"
	"quorumlab/scenarios/spec"
)

// English is the code of the language in which the scenarios are written.
const English = "en"

// Languages returns the codes of the languages in which scenarios are narrated.
func Languages() []string { return []string{English, "zh"} }

// CheckLanguage returns an error unless lang is one of Languages.
func CheckLanguage(lang string) error {
	if !slices.Contains(Languages(), lang) {
		return fmt.Errorf("no language %q; %s", lang, hint.For(lang, Languages()))
	}
	return nil
}

// LoadTranslation returns the translation of the named scenario's commentary into the language with
// the code lang, or nil if there is none. It returns an error if the language is unknown.
func LoadTranslation(scenario, lang string) (spec.Translation, error) {
	if err := CheckLanguage(lang); err != nil {
		return nil, err
	}
	file := lang + "/" + scenario + ".yaml"
	data, err := Files.ReadFile(file)
	switch {
	case errors.Is(err, fs.ErrNotExist), errors.Is(err, fs.ErrInvalid): // A user's scenario may have a name that is not a valid path.
		return nil, nil
	case err != nil:
		return nil, fmt.Errorf("scenarios: %w", err)
	}
	return spec.Decode[spec.Translation](file, data)
}

// Translate returns a copy of s with its titles and commentary in the language with the code lang.
// Text without a translation stays in English. It returns an error if the language is unknown.
func Translate(s *spec.Scenario, lang string) (*spec.Scenario, error) {
	t, err := LoadTranslation(s.Name, lang)
	if err != nil {
		return nil, err
	}
	return t.Translate(s), nil
}

// TranslateTitle returns the title of the named scenario in the language with the code lang, without
// loading the scenario. It returns englishTitle if there is no translation, and an error if the
// language is unknown.
func TranslateTitle(scenario, englishTitle, lang string) (string, error) {
	t, err := LoadTranslation(scenario, lang)
	var s spec.Scenario
	s.Title = englishTitle
	return t.Translate(&s).Title, err
}
