// Package coursebuild serves the author of a course (package course): it writes an example, and checks that all
// that a course claims is true of the simulator.
package coursebuild

import (
	"cmp"
	"context"
	"embed"
	"io/fs"
	"slices"

	"quorumlab/protocols/i18n"
	"quorumlab/scenarios"
	"quorumlab/scenarios/course"
	"quorumlab/scenarios/course/challenge"
	"quorumlab/scenarios/course/question"
	"quorumlab/scenarios/library"
)

// example is a course with one lesson, one question and one challenge of its own.
//
//go:embed example
var example embed.FS

// ExampleFiles returns the files of a small course by their paths.
func ExampleFiles() map[string][]byte {
	files := map[string][]byte{}
	entries, _ := example.ReadDir("example") // Embedded files can always be read.
	for _, entry := range entries {
		files[entry.Name()], _ = fs.ReadFile(example, "example/"+entry.Name())
	}
	return files
}

// Kind says what a part of a course is.
type Kind string

// The kinds of part.
const (
	Lesson     Kind = "lesson"
	Question   Kind = "question"
	Challenge  Kind = "challenge"
	Assignment Kind = "assignment"
)

// Finding is the result of checking one part of a course.
type Finding struct {
	// Kind says what the part is.
	Kind Kind `json:"kind"`
	// Name is the part's name, or the path of its file.
	Name string `json:"name"`
	// Problems lists what is false or could not be checked. It is empty if the part is sound.
	Problems []i18n.Message `json:"problems"`
	// Remark says what has been checked.
	Remark i18n.Message `json:"remark"`
}

// lessonSeed is the seed with which the stepper and the site open a lesson.
const lessonSeed = 1

// Check executes the lessons of a course and compares them with their claims and expectations, answers its
// questions, and searches for the shortest solution of its challenges. It leaves out the built-in parts that the
// course does not change, which this module's tests check. It returns an error if a part is invalid, or ctx ends.
func Check(ctx context.Context, lab *scenarios.Lab, c *course.Course) (findings []Finding, err error) {
	var chapters []course.Chapter
	for _, lang := range slices.Backward(library.Languages()) { // English comes last.
		if chapters, err = c.Chapters(lab, lang); err != nil {
			return nil, err
		}
	}
	examples, err := question.Examples(lab, c)
	if err != nil {
		return nil, err
	}
	set, err := challenge.Load(c)
	if err != nil {
		return nil, err
	}
	for _, chapter := range chapters {
		for _, lesson := range chapter.Lessons {
			if lesson.File != "" || !course.Builtin().HasLesson(lesson.Name, lesson.Sets) {
				findings = append(findings, checkLesson(ctx, lab, c, &lesson))
			}
		}
	}
	for _, example := range examples {
		if course.IsFile(example.Name) {
			findings = append(findings, checkQuestion(ctx, &example))
		}
	}
	for i, item := range c.Challenges {
		if course.IsFile(item) {
			findings = append(findings, checkChallenge(ctx, lab, set.Challenges[i], item, set.IsPersonal))
		}
	}
	return findings, ctx.Err()
}

// checkLesson executes each run of a lesson.
func checkLesson(ctx context.Context, lab *scenarios.Lab, c *course.Course, lesson *course.Lesson) Finding {
	f := Finding{Kind: Lesson, Name: cmp.Or(lesson.File, lesson.Name)}
	for _, key := range c.UnusedTranslations(lesson) {
		f.Problems = append(f.Problems, i18n.New("course.unused-translation", "Key", key))
	}
	stops, claims := 0, 0
	for _, run := range lesson.Scenario.Runs {
		run.IsTimelineWaived = false // The course's overrides do not excuse the narration.
		for _, entry := range run.Timeline {
			if entry.IsNarration() {
				stops++
			}
			if entry.IsNarration() && (entry.On != nil || entry.Claims.HasClaims()) {
				claims++
			}
		}
		result, err := lab.Execute(ctx, lesson.Scenario, &run, scenarios.RunOptions{Seed: lessonSeed, SkipHash: true})
		if err != nil {
			f.Problems = append(f.Problems, course.Describe(err))
			continue
		}
		for _, v := range result.Verdicts {
			if !v.AsExpected {
				f.Problems = append(f.Problems, i18n.New("course.in-run", "Run", run.Name, "Problem", v.Line()))
			}
		}
		for _, unplayed := range result.Unplayed {
			f.Problems = append(f.Problems, i18n.New("course.in-run", "Run", run.Name, "Problem", unplayed))
		}
	}
	f.Remark = i18n.New("course.checked.lesson", "Claims", claims, "Stops", stops)
	return f
}

// checkQuestion answers a question, and compares the answer with the one that the question claims.
func checkQuestion(ctx context.Context, example *question.Example) Finding {
	f := Finding{Kind: Question, Name: example.Name}
	answer, err := example.Question.Ask(ctx)
	if err != nil {
		f.Problems = append(f.Problems, course.Describe(err))
		return f
	}
	f.Problems = example.Question.FalseClaims(answer)
	var headlines []i18n.Message
	for _, r := range answer.Results {
		if headlines = append(headlines, r.Headline()); r.Bounds != nil && len(answer.Results) == 1 {
			headlines = append(headlines, r.Bounds[0])
		}
		if r.Verdict == question.Undecided && example.Question.Claims == nil {
			f.Problems = append(f.Problems, r.Headline())
		}
	}
	if example.Question.Claims == nil {
		headlines = append(headlines, i18n.New("course.checked.no-claim"))
	}
	f.Remark = i18n.Sentences(headlines...)
	return f
}

// checkChallenge checks the par of a challenge. If it is personal, its form for one student is checked too.
func checkChallenge(ctx context.Context, lab *scenarios.Lab, c *challenge.Challenge, file string, isPersonal bool) Finding {
	f := Finding{Kind: Challenge, Name: file, Remark: i18n.New("course.checked.challenge", "Par", c.Par, "Variants", len(c.Variants))}
	err := c.Check(ctx, lab)
	if err == nil && isPersonal {
		if c, err = c.For(lab, "student"); err == nil {
			c.Variants = nil
			err = c.Check(ctx, lab)
		}
	}
	if err != nil {
		f.Problems = append(f.Problems, course.Describe(err))
	}
	return f
}
