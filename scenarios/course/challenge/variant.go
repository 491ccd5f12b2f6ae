package challenge

import (
	"fmt"
	"hash/fnv"
	"slices"
	"strconv"
	"strings"

	"quorumlab/protocols/support/lazyregexp"
	"quorumlab/scenarios"
	"quorumlab/sim"
)

// validStudent matches a student's ID, which appears in links.
var validStudent = lazyregexp.New(`^[A-Za-z0-9]([\w.-]{0,62}[A-Za-z0-9])?$`)

// For returns the challenge as it is set for the student with the given ID, in which case does not matter. The ID
// selects one of the variants, and gives the nodes other names, so that another student's moves are not possible.
// That stops a link from being passed on, but not the idea of a solution.
func (c *Challenge) For(lab *scenarios.Lab, student string) (*Challenge, error) {
	if !validStudent().MatchString(student) {
		return nil, fmt.Errorf("the student's ID %s must be up to 64 letters and digits, with only . - and _ between them", quote(student))
	}
	student = strings.ToLower(student)
	hash := fnv.New64a()
	fmt.Fprint(hash, student, "/", c.Name)
	random := sim.Stream(hash.Sum64(), "challenge", 0)
	return c.variant(int(random.Uint64()%uint64(len(c.Variants)+1))).renamed(lab, student, &random)
}

// variant returns a copy of the challenge in the form with the given number, where 0 is the challenge as it is.
func (c *Challenge) variant(number int) *Challenge {
	varied := *c
	if number > 0 {
		varied.Par, varied.overrides = c.Variants[number-1].Par, c.Variants[number-1].Set
	}
	return &varied
}

// renamed returns a copy of the challenge for a student, in which the nodes have random numbers.
func (c *Challenge) renamed(lab *scenarios.Lab, student string, random *sim.Random) (*Challenge, error) {
	scenario, err := c.parseScenario(lab, nil)
	if err != nil {
		return nil, err
	}
	names := scenario.Runs[0].Cluster.Names()
	if at := slices.IndexFunc(names, func(name string) bool { return !numberedName().MatchString(name) }); at >= 0 {
		return nil, fmt.Errorf("the challenge %s cannot be varied by student, because the name of its node %s might also be a word or a value; use names such as n1",
			c.Name, quote(names[at]))
	}
	rename := newRenaming(names, random)
	renameAll := func(texts []string) (renamed []string) {
		for _, text := range texts {
			renamed = append(renamed, rename(text))
		}
		return renamed
	}
	r := *c
	r.Student, r.Scenario, r.Reach = student, rename(c.Scenario), rename(c.Reach)
	r.Opening, r.Fix, r.overrides = renameAll(c.Opening), renameAll(c.Fix), renameAll(c.overrides)
	if !strings.Contains(scenario.Canonical, `"nodes":[`) { // The scenario only counts its nodes.
		r.overrides = append(r.overrides, "cluster.nodes=["+strings.Join(renameAll(names), ", ")+"]")
	}
	r.Rules.Crashable, r.Rules.ManualFsync = renameAll(c.Rules.Crashable), renameAll(c.Rules.ManualFsync)
	r.Rules.Disconnected, r.Rules.Timers = renameAll(c.Rules.Disconnected), map[string][]string{}
	for timer, nodes := range c.Rules.Timers {
		r.Rules.Timers[timer] = renameAll(nodes)
	}
	r.Texts = map[string]Text{}
	for lang, t := range c.Texts {
		timers := map[string]string{}
		for timer, meaning := range t.Timers {
			timers[timer] = rename(meaning)
		}
		r.Texts[lang] = Text{rename(t.Title), rename(t.Goal), rename(t.Introduction), rename(t.Explanation), timers}
	}
	return &r, nil
}

// numberedName matches the names that can be replaced wherever they occur.
var numberedName = lazyregexp.New(`^[A-Za-z]\w*\d$`)

// word matches what may be the name of a node.
var word = lazyregexp.New(`\w+`)

// newRenaming returns a function that replaces the given names in a text by ones that end in random numbers of
// three digits. The numbers ascend, so that moves, which are sorted by name, keep their order.
func newRenaming(names []string, random *sim.Random) func(text string) string {
	var numbers []int
	for len(numbers) < len(names) {
		if number := 100 + int(random.Uint64()%900); !slices.Contains(numbers, number) {
			numbers = append(numbers, number)
		}
	}
	slices.Sort(numbers)
	return func(text string) string {
		return word().ReplaceAllStringFunc(text, func(found string) string {
			if i := slices.Index(names, found); i >= 0 {
				return strings.TrimRight(found, "0123456789") + strconv.Itoa(numbers[i])
			}
			return found
		})
	}
}
