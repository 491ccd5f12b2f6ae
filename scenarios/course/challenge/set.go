package challenge

import (
	"embed"
	"errors"
	"fmt"

	"quorumlab/protocols/support/display"
	"quorumlab/protocols/support/hint"
	"quorumlab/protocols/support/lazyregexp"
	"quorumlab/scenarios"
	"quorumlab/scenarios/course"
	"quorumlab/scenarios/library"
	"quorumlab/scenarios/spec"
)

// files holds the built-in challenges, one YAML file each.
//
//go:embed library/*.yaml
var files embed.FS

// Set holds the challenges of a course.
type Set struct {
	// Challenges lists the challenges in the order of the course.
	Challenges []*Challenge
	// IsPersonal is true if a challenge can be played only with a student's ID.
	IsPersonal bool
}

// Load returns the challenges that a course lists. It returns an error if one is unknown or invalid, or occurs twice.
func Load(c *course.Course) (*Set, error) {
	set := &Set{IsPersonal: c.IsPersonal}
	for _, item := range c.Challenges {
		file, data, err := item, []byte(c.Files[item]), error(nil)
		if !course.IsFile(item) {
			file = "library/" + item + ".yaml"
			if data, err = files.ReadFile(file); err != nil {
				return nil, fmt.Errorf("%s: %w", course.OutlineFile, unknownChallenge(item, course.Builtin().Challenges))
			}
		}
		parsed, err := Parse(file, data)
		if err != nil {
			return nil, err
		}
		if _, err := set.Find(parsed.Name); err == nil {
			return nil, fmt.Errorf("%s has two challenges with the name %s; remove or rename one", course.OutlineFile, parsed.Name)
		}
		set.Challenges = append(set.Challenges, parsed)
	}
	return set, nil
}

// validName matches the names of challenges, which appear in links and in the names of files.
var validName = lazyregexp.New(`^[0-9]*[a-z][a-z0-9]*(-[a-z0-9]+)*$`)

// Parse reads a challenge from YAML. The name of the file is used in errors.
func Parse(file string, data []byte) (*Challenge, error) {
	c, err := spec.Decode[Challenge](file, data)
	_, hasEnglish := c.Texts[library.English]
	switch {
	case err != nil:
		return nil, err
	case !validName().MatchString(c.Name):
		err = fmt.Errorf("the name %s must be lower-case words joined by -", quote(c.Name))
	case (c.Violate == "") == (c.Reach == ""):
		err = errors.New("a challenge needs either `violate`, such as `violate: linearizable`, or `reach`, such as `reach: n2 leads`")
	case !hasEnglish:
		err = errors.New("`text` needs the key `en`, which is shown in every language that has no text of its own")
	case min(c.Rules.Crashes, c.Rules.Drops, c.Rules.Partitions, c.Rules.Timeouts) < 0:
		err = errors.New("the limits in `rules` must not be negative")
	default:
		return &c, nil
	}
	return nil, fmt.Errorf("%s: %w", file, err)
}

// Find returns the challenge with the given name.
func (s *Set) Find(name string) (*Challenge, error) {
	var names []string
	for _, c := range s.Challenges {
		if c.Name == name {
			return c, nil
		}
		names = append(names, c.Name)
	}
	return nil, unknownChallenge(name, names)
}

// unknownChallenge returns the error for a name that is not among the known ones.
func unknownChallenge(name string, known []string) error {
	if known == nil {
		return fmt.Errorf("there is no challenge %s, since the course has none", quote(name))
	}
	return fmt.Errorf("there is no challenge %s; %s", quote(name), hint.For(display.Clip(name, maxQuotedRunes), known))
}

// ErrNoStudent is the error for a personal challenge that is opened without a student's ID.
var ErrNoStudent = errors.New("the course varies its challenges by student, so the student's ID is needed")

// Start begins a game of the named challenge, in its form for a student. student may be "" unless s.IsPersonal.
func (s *Set) Start(lab *scenarios.Lab, name, student string) (*Game, error) {
	c, err := s.Find(name)
	switch {
	case err != nil:
	case student != "":
		c, err = c.For(lab, student)
	case s.IsPersonal:
		err = ErrNoStudent
	}
	if err != nil {
		return nil, err
	}
	return NewGame(lab, c)
}
