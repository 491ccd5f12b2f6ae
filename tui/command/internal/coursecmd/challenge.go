package coursecmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	tea "charm.land/bubbletea/v2"
	"github.com/spf13/cobra"

	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/course"
	"quorumlab/scenarios/course/challenge"
	"quorumlab/scenarios/stepper"
	"quorumlab/tui"
	"quorumlab/tui/command/internal/cli"
	"quorumlab/tui/command/internal/labcli"
	"quorumlab/tui/coursescreen"
)

// newChallenge returns the command `challenge`, which lists the challenges or plays one.
func newChallenge(e *env) *cobra.Command {
	var wantsHint bool
	cmd := &cobra.Command{
		Use:   "challenge [NAME|LINK|FILE|COURSE [MOVE...]]",
		Short: "Break a faulty protocol by hand, in as few moves as you can",
		Long: "A challenge is a protocol with a bug or a known weakness, and a goal such as making Paxos choose\n" +
			"two values. You deliver and drop messages, crash nodes and fire timeouts, until the checker\n" +
			"finds the violation. Par is the length of the shortest solution.\n\n" +
			"Without an argument, challenge lists the challenges. A name starts one, and a link or a saved\n" +
			"file continues a game. If you give moves or --hint, or if there is no terminal, challenge\n" +
			"prints the position with its possible moves. The command grade checks solutions.\n\n" +
			"A lecturer's challenges come with --course, or from a FILE.yaml with one of them.",
		Example: "  quorumlab challenge\n" +
			"  quorumlab challenge paxos-forgotten-promise\n" +
			"  quorumlab challenge quorum-too-small request.alice --hint",
		ValidArgsFunction: cli.CompleteFrom(func() []string { return course.Builtin().Challenges }),
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) > 0 && e.Take(args[0]) {
				args = args[1:]
			}
			set, err := loadChallenges(e)
			switch {
			case err != nil:
				return err
			case len(args) == 0 && wantsHint:
				return cli.UsageError("name one, as in "+cli.CommandLine("challenge", "quorum-too-small", "--hint"), "--hint needs a challenge")
			case len(args) == 0:
				printList(e, set.Challenges)
				return nil
			}
			game, err := openGame(e, set, args[0], args[1:])
			if err != nil {
				return err
			}
			if !e.Interactive || e.JSON || wantsHint || len(args) > 1 {
				return printPosition(cmd.Context(), e, game, wantsHint)
			}
			options := tui.Options{Source: &stepper.Source{Lab: e.Lab}, Lang: e.Lang, In: e.In, Out: os.Stdout}
			options.Start = func(m *tui.Model) tea.Cmd { return coursescreen.OpenChallenge(m, game, nil) }
			options.CompletedLessons, options.SaveProgress = loadProgress()
			return tui.Show(cmd.Context(), options)
		},
	}
	cmd.Flags().BoolVar(&wantsHint, "hint", false, "print the next move of a shortest solution, or how many moves to undo")
	e.addCourseFlag(cmd)
	e.addStudentFlag(cmd)
	e.AddLanguageFlag(cmd)
	return e.WithJSONFlag(cmd)
}

// printList prints the name of each challenge, the number of moves in its shortest
// solution, and its title.
func printList(e *env, all []*challenge.Challenge) {
	list := cli.Map(all, func(c *challenge.Challenge) cli.JSONObject {
		return cli.JSONObject{"name": c.Name, "par": c.Par, "title": c.Text(e.Lang).Title, "goal": c.Text(e.Lang).Goal}
	})
	e.PrintResult(cli.JSONObject{"schema": 1, "challenges": list}, func() {
		var rows [][]string
		for _, c := range all {
			rows = append(rows, []string{c.Name, e.Text(i18n.New("challenge.par", "Par", c.Par)), c.Text(e.Lang).Title})
		}
		labcli.PrintColumns(e.Out, rows)
		if len(all) == 0 {
			e.Hint("the course has no challenges")
		} else {
			e.Hint("to play one: %s", commandLine(e, all[0].Name))
		}
	})
}

// commandLine returns the command `challenge` with the given arguments, for the same course and student.
func commandLine(e *env, args ...string) string {
	return cli.CommandLine(slices.Concat([]string{"challenge"}, args, e.ChangedFlags("course", "student"))...)
}

// openGame starts or resumes a challenge, and then plays the given moves in it. target is the name of a challenge in
// set, a YAML file that defines one, a link that encodes a saved game, or a file that contains such a link.
func openGame(e *env, set *challenge.Set, target string, moves []string) (game *challenge.Game, err error) {
	saved, name := challenge.Submission{Challenge: target}, ""
	_, unknown := set.Find(target)
	_, missing := os.Stat(target)
	switch extension := filepath.Ext(target); {
	case unknown == nil:
	case extension == ".yaml" || extension == ".yml":
		c, err := cli.ReadFile(target, func(r io.Reader) (*challenge.Challenge, error) {
			data, err := io.ReadAll(io.LimitReader(r, challenge.MaxSubmissionBytes))
			if err != nil {
				return nil, err
			}
			return challenge.Parse(filepath.Base(target), data)
		})
		if err != nil {
			return nil, err
		}
		set, saved.Challenge, name = &challenge.Set{Challenges: []*challenge.Challenge{c}}, c.Name, target
	case missing == nil:
		saved, err = cli.ReadFile(target, challenge.ReadSubmission)
	case challenge.IsLink(target):
		saved, err = challenge.ReadSubmission(strings.NewReader(target))
	}
	if err != nil {
		return nil, cli.UsageError("", "%w", err)
	}
	if _, err := set.Find(saved.Challenge); err != nil {
		return nil, cli.UsageError(commandLine(e)+" lists the challenges; those of a lecturer need --course", "%w", err)
	}
	if saved.Student != "" && e.student != "" && !strings.EqualFold(saved.Student, e.student) {
		return nil, cli.UsageError("leave out --student", "the link is of the student %s", strconv.Quote(saved.Student))
	}
	e.student = cmp.Or(saved.Student, e.student)
	if game, err = set.Start(e.Lab, saved.Challenge, e.student); errors.Is(err, challenge.ErrNoStudent) {
		return nil, cli.UsageError("give it with --student ID", "%w", err)
	} else if err != nil {
		return nil, e.Explain(cmp.Or(name, saved.Challenge), err)
	}
	game.Language, saved.Moves = e.Lang, append(saved.Moves, moves...)
	if err := game.Replay(saved); err != nil {
		before := append([]string{cmp.Or(name, saved.Challenge)}, game.Submission().Moves...)
		return nil, cli.UsageError(commandLine(e, before...)+" shows that position", "%w", err)
	}
	return game, nil
}

// printPosition prints how far a student has got in a challenge (an interactive puzzle): the moves
// made so far, such as message deliveries and crashes, the state of the cluster, and the possible
// next moves. It adds a hint if wantsHint is true.
func printPosition(ctx context.Context, e *env, game *challenge.Game, wantsHint bool) (err error) {
	var hint challenge.Hint
	if wantsHint {
		if hint, err = game.Hint(ctx); err != nil {
			return err
		}
	}
	view, err := game.View(ctx)
	if err != nil {
		return cli.InternalError(err)
	}
	saved := game.Submission()
	result := cli.JSONObject{
		"schema": 1, "challenge": saved.Challenge, "par": game.Challenge.Par, "solved": game.IsSolved(), "link": saved.Link(),
		"played": append([]string{}, saved.Moves...),
		"moves":  cli.Map(view.Moves, func(m challenge.Move) cli.JSONObject { return cli.JSONObject{"id": m.ID, "text": e.Text(m.Text)} }),
	}
	if wantsHint {
		result["hint"] = cli.JSONObject{"move": hint.Move, "moves_left": hint.MovesLeft, "undo": hint.Undo}
	}
	e.PrintResult(result, func() {
		coursescreen.WritePosition(ctx, e.Out, game, view)
		labcli.PrintColumns(e.Out, cli.Map(view.Moves, func(m challenge.Move) []string { return []string{"  " + m.ID, e.Text(m.Text)} }))
		if !hint.Text.IsZero() {
			fmt.Fprintln(e.Out, e.Text(hint.Text))
		}
		fmt.Fprintln(e.Out, e.Text(i18n.New("challenge.link", "Link", saved.Link())))
		if len(view.Moves) > 0 {
			e.Hint("to play a move, append its name to the command, such as %s", view.Moves[0].ID)
		}
	})
	return nil
}
