package coursecmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"quorumlab/protocols/support/hint"
	"quorumlab/scenarios/course/challenge"
	"quorumlab/tui/command/internal/cli"
	"quorumlab/tui/command/internal/labcli"
)

// newGrade returns the command `grade`, which checks students' solutions of challenges.
func newGrade(e *env) *cobra.Command {
	var asCSV, matchesNames bool
	cmd := &cobra.Command{
		Use:   "grade FOLDER|FILE|LINK...",
		Short: "Mark solutions of challenges or assignments, and print a table or CSV",
		Long: "Grade plays the moves of each submission again, and asks the checker whether they reach the goal.\n" +
			"A submission is a link from the terminal or the browser, or a text file with a student's links. A\n" +
			"folder stands for all files in it and below it, except hidden ones. Put links in quotes.\n\n" +
			"Each challenge in a file gets one row, for the best attempt. If a link is damaged or has an\n" +
			"impossible move, the row says why. Your own challenges need --course.\n\n" +
			"If the course is personal, each link has a student's ID and works only with that ID. Anybody can\n" +
			"hand in another's link, so give one FOLDER in which each student's file or subfolder is named by\n" +
			"the ID, as in s1001.txt, and use --match-names. Without it, grade only warns of a shared ID.\n\n" +
			"Hints cannot be policed. Their number is what the link reports, and anybody can edit it, or ask\n" +
			"for all hints in one game and repeat the moves in another. Do not base marks on it.\n\n" +
			"The exit code is 0 if every submission gets full marks, 1 if one does not, and 2 for a usage error.",
		Example: "  quorumlab grade submissions --csv > grades.csv\n" +
			"  quorumlab grade '#challenge=async-failover&moves=request.alice,timeout.n2.takeover,request.bob'",
		Args: cli.MinArgs(1, "a folder, a file or a link"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := validateGradeFlags(cmd, args, asCSV); err != nil {
				return err
			}
			if cmd.Flags().Changed("assignment") {
				return gradeAssignment(cmd.Context(), e, cmd.Flag("assignment").Value.String(), args[0], asCSV)
			}
			set, err := loadChallenges(e)
			if err != nil {
				return err
			}
			rows := gradeAll(cmd.Context(), challenge.NewGrader(e.Lab, set), args)
			for i := 0; i < len(rows) && matchesNames; i++ {
				rows[i].matchName()
			}
			solved := printGrades(e, rows, asCSV, set.IsPersonal)
			warnOfSharedIDs(e, rows)
			if err := cmd.Context().Err(); err != nil {
				return err
			}
			return cli.ViolatedUnless(solved == len(rows))
		},
	}
	cmd.Flags().BoolVar(&asCSV, "csv", false, "print CSV with the columns "+strings.Join(columns, ", ")+"; student only if there are IDs; for an assignment, the points of each stage")
	cmd.Flags().BoolVar(&matchesNames, "match-names", false, "accept a link only if its student's ID is the name of the file or subfolder directly in FOLDER that holds it")
	if e.Assignments != nil {
		e.Assignments.ExtendGrade(cmd)
	}
	e.addCourseFlag(cmd)
	return e.WithJSONFlag(cmd)
}

// gradeAssignment marks the programs in a folder. With --course, name must be one of the course's assignments.
func gradeAssignment(ctx context.Context, e *env, name, folder string, asCSV bool) error {
	if e.folder != "" {
		c, err := e.readCourse()
		if err != nil {
			return err
		}
		if !slices.Contains(c.Assignments, name) {
			return cli.UsageError(hint.For(name, c.Assignments), "the course has no assignment %q", name)
		}
	}
	return e.Assignments.Grade(ctx, e.folder, folder, asCSV)
}

// validateGradeFlags returns an error if `grade` would ignore one of its flags or arguments.
func validateGradeFlags(cmd *cobra.Command, args []string, asCSV bool) error {
	err := cmp.Or(cli.RequireFlag(cmd, "assignment", "keep", "seed", "run-native", "student"), cli.RejectTogether(cmd, "assignment", ": that flag is for challenges", "match-names"))
	if asCSV {
		err = cmp.Or(err, cli.RejectTogether(cmd, "csv", ": both choose the format", "json"))
	}
	if cmd.Flags().Changed("assignment") {
		err = cmp.Or(err, cli.OneArg("a folder")(cmd, args))
	}
	return err
}

// row is one line of the table of grades. It holds the grade of one student's submitted solution to
// a challenge, a puzzle about breaking a protocol.
type row struct {
	source string // the path of the file, or "link N" for a link in the Nth argument
	owner  string // the name, without its extension, of the graded folder's entry that is or holds the file
	challenge.Grade
}

// rowsOf returns a row for each of the grades of one file or argument.
func rowsOf(source string, grades []challenge.Grade) []row {
	return cli.Map(grades, func(grade challenge.Grade) row { return row{source, stem(source), grade} })
}

// stem returns the name of a file without its folder and its extension.
func stem(path string) string { return strings.TrimSuffix(filepath.Base(path), filepath.Ext(path)) }

// isOwn reports whether the ID in a row's link is the name of its owner.
func (r *row) isOwn() bool { return strings.EqualFold(r.Challenge.Student, r.owner) }

// warnOfSharedIDs names each student whose links have got credit in several files that are not all his or hers.
func warnOfSharedIDs(e *env, rows []row) {
	first := map[string]*row{}
	for i := range rows {
		r := &rows[i]
		if !r.Solved || r.Challenge.Student == "" {
			continue
		}
		if earlier := first[r.Challenge.Student]; earlier == nil {
			first[r.Challenge.Student] = r
		} else if earlier.source != r.source && !(earlier.isOwn() && r.isOwn()) {
			e.Hint("%s and %s both have a link of the student %s; see --match-names", labcli.FormatCell(earlier.source), labcli.FormatCell(r.source), r.Challenge.Student)
		}
	}
}

// matchName withdraws the credit for a solution unless its student's ID is the name of its owner. A part of the name
// is not enough, because the student chooses the ID.
func (r *row) matchName() {
	if r.Err != nil {
		return
	}
	if student := r.Challenge.Student; student == "" {
		r.Solved, r.Err = false, errors.New("the link has no student's ID")
	} else if !r.isOwn() {
		r.Solved, r.Err = false, fmt.Errorf("the link is of the student %s, not of %s", student, r.owner)
	}
}

// failedRow returns the row of the grading results for a student's submitted solution that cannot
// be read. source names the submission.
func failedRow(source string, err error) row {
	if pathError, ok := errors.AsType[*fs.PathError](err); ok { // The row names the file already.
		err = pathError.Err
	}
	return row{source, "", challenge.Grade{Hints: challenge.UnknownHints, Err: err}}
}

// gradeAll grades the students' solutions in args. Each argument is a link that encodes a solution,
// a file with such a link, or a folder of such files. gradeAll returns at least one row of results
// for each argument, unless ctx is cancelled.
func gradeAll(ctx context.Context, grader *challenge.Grader, args []string) (rows []row) {
	for i, arg := range args {
		switch info, err := os.Stat(arg); {
		case ctx.Err() != nil:
		case err != nil && (challenge.IsLink(arg) || strings.Contains(arg, "://")):
			rows = append(rows, rowsOf("link "+strconv.Itoa(i+1), grader.Grade(strings.NewReader(arg)))...)
		case err == nil && info.IsDir():
			rows = append(rows, gradeFolder(ctx, grader, arg)...)
		default:
			rows = append(rows, gradeFile(grader, arg)...)
		}
	}
	return rows
}

// gradeFolder grades the files in a folder and below it, in the order of their paths. It skips hidden
// files and folders, and follows no symbolic link to a folder.
func gradeFolder(ctx context.Context, grader *challenge.Grader, folder string) (rows []row) {
	var visit func(folder, owner string)
	visit = func(folder, owner string) {
		entries, err := os.ReadDir(folder)
		if err != nil {
			rows = append(rows, failedRow(folder, err))
		}
		for _, entry := range entries {
			switch path := filepath.Join(folder, entry.Name()); {
			case ctx.Err() != nil, strings.HasPrefix(entry.Name(), "."):
			case entry.IsDir():
				visit(path, cmp.Or(owner, entry.Name()))
			default:
				for _, r := range gradeFile(grader, path) {
					r.owner = cmp.Or(owner, r.owner)
					rows = append(rows, r)
				}
			}
		}
	}
	if visit(folder, ""); len(rows) == 0 && ctx.Err() == nil {
		return []row{failedRow(folder, errors.New("the folder contains no submissions"))}
	}
	return rows
}

// gradeFile grades the file in which a student has handed in a solution to a challenge. It refuses
// anything but a regular file, because reading a pipe or a device might never end.
func gradeFile(grader *challenge.Grader, path string) []row {
	info, err := os.Stat(path)
	if err != nil {
		return []row{failedRow(path, err)}
	}
	if !info.Mode().IsRegular() {
		return []row{failedRow(path, errors.New("the submission is not a regular file"))}
	}
	file, err := os.Open(path)
	if err != nil {
		return []row{failedRow(path, err)}
	}
	defer file.Close()
	return rowsOf(path, grader.Grade(file))
}

// columns holds the column headings of the table that grades students' solutions to challenges
// (puzzles). They are also the headings in CSV and the keys in JSON. "par" is the number of moves
// in a shortest solution.
var columns = []string{"file", "student", "challenge", "solved", "moves", "par", "hints", "error"}

// studentColumn is the index of a column that the table has only if challenges are varied by student.
const studentColumn = 1

// values returns one line of the table that grades students' solutions to challenges (puzzles). Its
// fields are the solution's file, the student, the challenge, whether it is solved, the number of moves, the
// fewest moves possible, the hints, and any error. A field that is unknown or does not apply is
// nil.
func (r *row) values() []any {
	var name, moves, par, hints, problem, student any
	if r.Challenge != nil {
		name, par = r.Challenge.Name, r.Challenge.Par
	}
	if r.Challenge != nil && r.Challenge.Student != "" {
		student = r.Challenge.Student
	}
	if r.Err != nil {
		problem = r.Err.Error()
	} else {
		moves = r.Moves
	}
	if r.Err == nil && r.Hints != challenge.UnknownHints {
		hints = r.Hints
	}
	return []any{r.source, student, name, r.Solved, moves, par, hints, problem}
}

// printGrades prints the grades of students' submissions, one for each element of rows, as a table,
// as CSV or as JSON. It returns the number of submissions that solve their challenge.
func printGrades(e *env, rows []row, asCSV, isPersonal bool) (solved int) {
	table, objects := [][]string{columns}, []cli.JSONObject{}
	for i := range rows {
		values, object := rows[i].values(), cli.JSONObject{}
		for j, column := range columns {
			object[column] = values[j]
		}
		table, objects = append(table, cli.Map(values, labcli.FormatCell)), append(objects, object)
		if rows[i].Solved {
			solved++
		}
	}
	if !isPersonal && !slices.ContainsFunc(rows, func(r row) bool { return r.Challenge != nil && r.Challenge.Student != "" }) {
		table = cli.Map(table, func(cells []string) []string {
			return slices.Delete(slices.Clone(cells), studentColumn, studentColumn+1)
		})
	}
	e.PrintResult(cli.JSONObject{"schema": 1, "submissions": objects}, func() {
		if !asCSV {
			labcli.PrintColumns(e.Out, table)
			fmt.Fprintf(e.Out, "%d of %s solved\n", solved, cli.Plural(len(rows), "submission"))
			return
		}
		e.WriteCSV(table)
	})
	return solved
}
