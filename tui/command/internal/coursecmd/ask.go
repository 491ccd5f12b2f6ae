package coursecmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"quorumlab/checker/predicate"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/course/question"
	"quorumlab/tui"
	"quorumlab/tui/command/internal/cli"
	"quorumlab/tui/command/internal/labcli"
)

// askFlags holds the flags of `ask`.
type askFlags struct {
	play  bool
	trace string
}

// newAsk returns the command `ask`, which answers whether something can happen in a protocol.
func newAsk(e *env) *cobra.Command {
	var flags askFlags
	cmd := &cobra.Command{
		Use:   "ask [PROTOCOL [LINE...] | FILE | LINK]",
		Short: "Ask whether something can happen, and get a run that shows how",
		Long: "Ask searches the runs of the real protocol code. A question has up to three parts: the state of\n" +
			"each node at the start, a rule that is changed, and a goal. Write one line for each, in a file or\n" +
			"as arguments after the protocol; FILE - is the standard input.\n\n" +
			"  protocol: raft\n  n1: 5 6 7\n  n2: 5 8\n  n3: 5 8, term 8\n  rule: vote for the longest log\n  goal: a committed entry is lost\n\n" +
			"Without a goal, the question is what the rule breaks or, without a rule, whether the states can\n" +
			"occur. `ask PROTOCOL` lists the notation, the rules and the goals. Further lines are `nodes: 5`,\n" +
			"`partition: n1 n2 | n3 n4 n5`, settings such as `w: 2` or `replication: async`,\n" +
			"`allow: restarts`, `events: 4` to bound the runs, `title:`, and `answer:` to check a claim.\n\n" +
			"The answer is yes, with a run; no, with the rule that forbids it; no within stated bounds; or\n" +
			"undecided. The exit code is 0 for an answer, 1 if it contradicts the line `answer:`, 2 for a\n" +
			"usage error, and 3 if it is undecided.",
		Example: "  quorumlab ask raft 'n1: 5 6 7' 'n2: 5 8' 'n3: 5 8' 'goal: who leads'\n" +
			"  quorumlab ask paxos 'nodes: 5' 'n1: 1 X' 'n2: 1 X' 'goal: which values are chosen'\n" +
			"  quorumlab ask quorumstore 'n: 3' 'w: 2' 'r: 1' 'goal: a read is stale'\n" +
			"  quorumlab ask zab 'partition: n1 n2 | n3 n4 n5' 'goal: a write succeeds at n1'\n" +
			"  quorumlab ask raft 'rule: no election restriction' --play",
		ValidArgsFunction: cli.CompleteFrom(func() []string { return askableNames(e) }),
		RunE:              func(cmd *cobra.Command, args []string) error { return ask(cmd.Context(), e, args, flags) },
	}
	cmd.Flags().BoolVar(&flags.play, "play", false, "open the first run of the answer in the stepper")
	cmd.Flags().StringVar(&flags.trace, "trace", "", "write that run to a `file`, for step, replay and export")
	e.AddLanguageFlag(cmd)
	return e.WithJSONFlag(cmd)
}

// askableNames returns the names of the protocols about which questions can be asked.
func askableNames(e *env) []string {
	return cli.Map(question.Protocols(e.Lab), func(p protocols.Protocol) string { return p.Name })
}

// ask is the body of the command `ask`.
func ask(ctx context.Context, e *env, args []string, flags askFlags) error {
	if len(args) == 0 {
		return cli.UsageError("`"+cli.CommandLine("ask", "raft")+"` shows how to ask about Raft", "name a file, a link, or one of %s", strings.Join(askableNames(e), ", "))
	}
	if p, ok := question.FindProtocol(e.Lab, args[0]); ok && len(args) == 1 {
		printNotation(e, &p)
		return nil
	}
	if flags.play && (!e.Interactive || e.JSON) {
		return cli.UsageError("--trace FILE saves the run, and `"+cli.CommandLine("step", "FILE")+"` prints it", "--play needs a terminal")
	}
	q, err := readQuestion(e, args)
	if err != nil {
		return err
	}
	e.Progress.Show("searching")
	answer, err := q.Ask(ctx)
	if e.Progress.Clear(); err != nil {
		return errors.Join(ctx.Err(), cli.InternalError(err))
	}
	printAnswer(e, q, answer)
	if err := offerRun(ctx, e, answer, flags); err != nil {
		return err
	}
	failures := q.FalseClaims(answer)
	for _, failure := range failures {
		fmt.Fprintln(e.Err, e.Text(failure))
	}
	if slices.ContainsFunc(answer.Results, func(r question.Result) bool { return r.Verdict == question.Undecided }) {
		return cli.ExitWith(cli.ExitInconclusive)
	}
	return cli.ViolatedUnless(failures == nil)
}

// readQuestion parses the question that the arguments of `ask` hold or name. Arguments after a file add lines to it.
func readQuestion(e *env, args []string) (*question.Question, error) {
	readAll := func(r io.Reader) ([]byte, error) { return io.ReadAll(io.LimitReader(r, question.MaxBytes+1)) }
	text, isLink := question.FromLink(args[0])
	place, data, err := e.Text(i18n.New("question.name")), []byte(nil), error(nil)
	_, isProtocol := question.FindProtocol(e.Lab, args[0])
	switch {
	case isLink:
	case isProtocol:
		text = "protocol: " + args[0]
	case args[0] == "-":
		data, err = readAll(e.In)
	case strings.Contains(args[0], ": "):
		text = args[0]
	default:
		place = args[0]
		if data, err = cli.ReadFile(args[0], readAll); errors.Is(err, os.ErrNotExist) {
			return nil, cli.UsageError("the protocols are "+strings.Join(askableNames(e), ", "), "%s is neither a protocol nor a file", args[0])
		}
	}
	if err != nil {
		return nil, err
	}
	q, err := question.Parse(e.Lab, strings.Join(append([]string{text + string(data)}, args[1:]...), "\n"))
	if mistake, ok := errors.AsType[*question.Error](err); ok && isProtocol && mistake.Line > 0 {
		mistake.Line-- // The user has not written the first line.
	}
	return q, e.Explain(place, err)
}

// printNotation prints how questions about a protocol are written.
func printNotation(e *env, p *protocols.Protocol) {
	context := predicate.Context{Board: p.Lab.Blackboard}
	goals := question.ExampleGoals(p)
	rules := cli.Map(context.Board.Rules, func(r protocols.RuleChange) string { return r.Name })
	events := cli.Map(question.Events(p), func(event protocols.RunEvent) string { return string(event) })
	e.PrintResult(cli.JSONObject{"schema": 1, "protocol": p.Name, "rules": rules, "goals": goals, "allow": events}, func() {
		labcli.PrintParagraph(e.Out, "", "", e.Text(question.DescribeProtocol(p)))
		labcli.PrintParagraph(e.Out, "", "", e.Text(context.DescribeNotation()))
		labcli.PrintParagraph(e.Out, "", "", e.Text(i18n.Sentences(question.DescribeSettings(p), i18n.New("question.faults"))))
		var rows [][]string
		for i := range context.Board.Rules {
			translation := e.Text(question.DescribeRule(&context.Board.Rules[i]))
			rows = append(rows, []string{"  rule: " + rules[i], strings.TrimPrefix(translation, rules[i])})
		}
		if rows != nil {
			fmt.Fprintln(e.Out)
			labcli.PrintColumns(e.Out, rows)
		}
		fmt.Fprintf(e.Out, "\n  goal: %s\n\n  allow: %s\n", strings.Join(goals, "\n  goal: "), strings.Join(events, ", "))
	})
}

// printAnswer prints the answer to a question.
func printAnswer(e *env, q *question.Question, answer *question.Answer) {
	texts := func(messages []i18n.Message) []string { return append([]string{}, cli.Map(messages, e.Text)...) }
	results := cli.Map(answer.Results, func(r question.Result) cli.JSONObject {
		object := cli.JSONObject{"goal": e.Text(r.Goal), "verdict": r.Verdict, "reason": e.Text(r.Reason), "bounds": texts(r.Bounds)}
		if r.Run != nil {
			object["events"], object["shortest"] = r.Run.Events, r.Run.IsShortest
			object["story"] = cli.Map(r.Run.Story, func(episode question.Episode) cli.JSONObject {
				return cli.JSONObject{
					"number": episode.Number, "event": e.Text(episode.Event), "messages": e.Text(episode.Messages), "changes": texts(episode.Changes),
				}
			})
		}
		return object
	})
	e.PrintResult(cli.JSONObject{"schema": 1, "setting": texts(answer.Setting), "results": results, "link": q.Link()}, func() {
		if q.Title != "" {
			fmt.Fprintln(e.Out, e.Paint.Strong(labcli.FormatCell(q.Title)))
		}
		for i, line := range answer.Setting {
			indent := strings.Repeat("  ", min(i, 1))
			labcli.PrintParagraph(e.Out, indent, indent, e.Text(line))
		}
		for i := range answer.Results {
			printResult(e, &answer.Results[i], answer.RepeatsBounds(i))
		}
		fmt.Fprintln(e.Out, "\n"+e.Text(i18n.New("question.link", "Link", q.Link())))
	})
}

// printResult prints the answer for one goal. If repeatsBounds is true, its bounds have been printed before.
func printResult(e *env, r *question.Result, repeatsBounds bool) {
	fmt.Fprintln(e.Out, "\n"+e.Paint.Strong(e.Text(r.Headline())))
	paragraph := func(prefix string, text i18n.Message) {
		e.PrintWrapped(prefix, strings.Repeat(" ", tui.Columns(prefix)), text)
	}
	paragraph("  ", r.Reason)
	if repeatsBounds {
		paragraph("  ", i18n.New("question.same-bounds"))
		return
	}
	for _, bound := range r.Bounds {
		paragraph("  - ", bound)
	}
	if r.Run == nil {
		return
	}
	paragraph("  ", r.Run.Summary())
	for _, episode := range r.Run.Story {
		prefix := "    - "
		if episode.Number > 0 {
			prefix = fmt.Sprintf("  %2d. ", episode.Number)
		}
		paragraph(prefix, i18n.Sentences(episode.Event, episode.Sentence()))
		for _, change := range episode.Changes {
			paragraph("        ", change)
		}
	}
}

// offerRun saves or plays the first run of an answer, as the flags say.
func offerRun(ctx context.Context, e *env, answer *question.Answer, flags askFlags) error {
	at := slices.IndexFunc(answer.Results, func(r question.Result) bool { return r.Run != nil })
	switch {
	case at < 0 && (flags.play || flags.trace != ""):
		e.Hint("the answer has no run to play or to save")
		return nil
	case at < 0:
		return nil
	case flags.trace != "":
		if err := cli.CreateFile(flags.trace, answer.Results[at].Run.Trace.Write); err != nil {
			return err
		}
	case !flags.play && !e.JSON:
		e.Hint("%s", e.Text(i18n.New("question.play")))
	}
	if !flags.play {
		return nil
	}
	source, err := answer.Results[at].Source(e.Text)
	if err != nil {
		return cli.InternalError(err)
	}
	return tui.Show(ctx, tui.Options{Source: source, Lang: e.Lang, In: e.In, Out: os.Stdout})
}
