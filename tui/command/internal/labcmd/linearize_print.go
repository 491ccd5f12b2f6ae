package labcmd

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"time"

	"quorumlab/checker/history"
	"quorumlab/checker/history/elements"
	"quorumlab/checker/history/historyfile"
	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
	"quorumlab/sim/render"
	"quorumlab/tui/command/internal/cli"
	"quorumlab/tui/command/internal/labcli"
)

// fileSummary is the result for one history file, as "linearize --json" lists it.
type fileSummary struct {
	File   string `json:"file"`
	Format string `json:"format"`
	// Model is the model that the file was checked against. Guessed is true if --model was not given.
	Model   string `json:"model"`
	Guessed bool   `json:"guessed"`
	// Limit is "timeout" or "memory" if the limit that this flag sets was reached.
	Limit labcli.LimitError `json:"limit,omitempty"`
	// Order is the value of --order: "real-time" if the timestamps were trusted, or "session" if
	// only each client's own order was.
	Order      string `json:"order"`
	Operations int    `json:"operations"`
	Keys       int    `json:"keys"`
	// Open counts the operations that never completed, Faults the recorded faults, and Shifted the
	// events whose timestamp was not later than the previous one. Unused lists the fields of the
	// history file that were ignored.
	Open    int                       `json:"open"`
	Faults  int                       `json:"faults"`
	Shifted int                       `json:"shifted"`
	Unused  []historyfile.UnusedField `json:"unused"`
	// The fields from Verdict to Anomalies come from history.Result. Operations are given by their IDs.
	Verdict        verdict.Status   `json:"verdict"`
	Key            string           `json:"key"`
	Offender       int              `json:"offender,omitempty"`
	Counterexample []int            `json:"counterexample"`
	Undecided      []string         `json:"undecided"`
	Explanation    string           `json:"explanation"`
	Levels         []levelSummary   `json:"levels,omitempty"`
	Anomalies      []anomalySummary `json:"anomalies,omitempty"`
	// Elements counts the lost, stale, duplicated and unexpected elements of a set or a queue.
	Elements *elements.Report `json:"elements,omitempty"`
	// Linearization lists the operations in an order that proves linearizability. Sequential and Causal are the verdicts on
	// the weaker models. All three are given only for a short history of registers.
	Linearization []int          `json:"linearization,omitempty"`
	Sequential    verdict.Status `json:"sequential,omitempty"`
	Causal        verdict.Status `json:"causal,omitempty"`

	// Seconds is the time that reading and checking the file took.
	Seconds float64 `json:"seconds"`
	// Error says why the file could not be checked. Verdict is then "".
	Error string `json:"error,omitempty"`
}

// levelSummary is the result of checking a history against one isolation level, in the JSON output.
// Transactions are given by their IDs.
type levelSummary struct {
	Level          string               `json:"level"`
	Requested      bool                 `json:"requested,omitempty"`
	Verdict        verdict.Status       `json:"verdict"`
	Anomaly        history.Anomaly      `json:"anomaly,omitempty"`
	Counterexample []int                `json:"counterexample,omitempty"`
	Cycle          []history.Dependency `json:"cycle,omitempty"`
	Explanation    string               `json:"explanation,omitempty"`
}

// anomalySummary is a history.AnomalyCount in the JSON output.
type anomalySummary struct {
	Anomaly      history.Anomaly `json:"anomaly"`
	Count        int             `json:"count"`
	IsLowerBound bool            `json:"at_least,omitempty"`
	Explanation  string          `json:"explanation"`
}

// summarizeFile converts the result of checking one history file to its JSON form, in which lists
// are never null.
func summarizeFile(name, order string, result *historyfile.FileResult, elapsed time.Duration) fileSummary {
	report := &result.Report
	c := cmp.Or(result.Classification, &history.Classification{})
	return fileSummary{
		Linearization: c.Linearizable.Order, Sequential: c.Sequential.Status, Causal: c.Causal.Status,
		File: name, Format: report.Format, Order: order, Operations: len(result.History), Keys: len(result.History.Keys()),
		Model: result.Model.Name, Guessed: report.GuessedModel != "",
		Open: report.Open, Faults: len(report.Faults), Shifted: report.Shifted,
		Unused:  append([]historyfile.UnusedField{}, report.Unused...),
		Verdict: result.Status, Key: result.Key, Offender: result.OffendingID, Counterexample: result.Counterexample.IDs(),
		Undecided: append([]string{}, result.Undecided...), Explanation: render.English(result.Explanation),
		Levels: cli.Map(result.Levels, func(level history.LevelResult) levelSummary {
			return levelSummary{
				level.Level, level.Requested, level.Status, level.Anomaly, level.Counterexample.IDs(), level.Cycle, render.English(level.Explanation),
			}
		}),
		Anomalies: cli.Map(result.Anomalies, func(a history.AnomalyCount) anomalySummary {
			return anomalySummary{a.Anomaly, a.Count, a.IsLowerBound, render.English(a.Explanation)}
		}),
		Elements: result.Elements, Seconds: elapsed.Seconds(),
	}
}

// reportHistoryResult prints the result of checking one history file, unless --json is set.
func (l *lab) reportHistoryResult(file *fileSummary, result *historyfile.FileResult, flags linearizeFlags, limits labcli.Limits) {
	if t := timelineOf(result); !l.JSON && t != nil && file.Format == historyfile.Notation {
		fmt.Fprintf(l.Out, "%s: %s\n", l.Paint.ForStatus(file.Verdict, l.Text(file.Verdict.Describe())), file.File)
		l.printTimeline(t, "    ", 0)
	} else if !l.JSON {
		l.printFileSummary(file, result)
		if t != nil && result.Status == verdict.Holds {
			l.printTimeline(t, "    ", 0)
		} else if t != nil {
			l.printTimeline(t, "    ", 1) // The violation has been explained.
		}
		l.printReachedLimit(file.Limit, limits)
	}
	if flags.initial == "" && result.Explanation.Has("history.unwritten-value") {
		l.Hint("%s: if the value was there before the history began, give it with --initial", file.File)
	}
}

// printFileSummary prints whether one history file has the checked property, such as
// linearizability, with an explanation and with hints about irregularities in the file.
func (l *lab) printFileSummary(file *fileSummary, result *historyfile.FileResult) {
	fmt.Fprintf(l.Out, "%s: %s\n", l.Paint.ForStatus(file.Verdict, l.Text(file.Verdict.Describe())), l.Text(describeSubject(file.File, result)))
	if file.Format == "" { // The file was not read to its end.
		labcli.PrintParagraph(l.Out, "    ", "    ", l.Text(result.Explanation))
		return
	}
	l.printLevels(result)
	if file.Guessed {
		fmt.Fprintln(l.Out, "    "+l.Text(i18n.New("command.linearize.guessed", "Model", file.Model)))
	}
	checked, claim := labcli.Count("command.count.transactions", file.Operations), i18n.Message{}
	if len(file.Levels) == 0 && (!result.Model.ChecksIsolation() || result.Elements != nil) {
		checked = labcli.Count("command.count.operations", file.Operations)
		claim = i18n.New("history.claim."+string(file.Verdict), "Property", i18n.New("history.property."+result.Property))
		if result.Property == "complete" {
			claim = i18n.New("history.claim.elements." + string(file.Verdict))
		}
	}
	keys := labcli.Count("command.count.keys", file.Keys)
	if result.Model.Name == "bank" {
		keys = labcli.Count("command.count.accounts", file.Keys)
	}
	fmt.Fprintln(l.Out, "    "+l.Text(i18n.New("command.linearize.summary", "Claim", claim, "Checked", checked,
		"Keys", keys, "Format", file.Format, "Seconds", fmt.Sprintf("%.3f", file.Seconds))))
	if isListed := l.printAnomalies(result); file.Explanation != "" && !isListed {
		labcli.PrintParagraph(l.Out, "    ", "    ", l.abbreviateExplanation(result.Explanation))
	}
	l.PrintWrapped("    ", "    ", locateCounterexample(result))
	if file.Open > 0 {
		l.Hint("%s: %s never completed", file.File, cli.Plural(file.Open, "operation"))
	}
	if file.Shifted > 0 {
		l.Hint("%s: the time did not increase at %s; the order in the file was used", file.File, cli.Plural(file.Shifted, "event"))
	}
	l.hintUnusedFields(file)
}

// describeSubject says what a verdict is about: the named file, and the levels that decided, if any.
func describeSubject(name string, result *historyfile.FileResult) i18n.Message {
	var titles []i18n.Message
	for _, level := range result.Levels {
		if result.IsDecisive(&level) {
			titles = append(titles, level.Title)
		}
	}
	if len(titles) == 0 {
		return i18n.Plain(name)
	}
	return i18n.New("command.linearize.at-level", "File", name, "Level", i18n.Clauses(titles...))
}

// printLevels prints the strongest levels that hold and the weakest that do not, or with --verbose all of them. The violations
// that --allow has covered follow.
func (l *lab) printLevels(result *historyfile.FileResult) {
	title := func(level history.LevelResult) i18n.Message {
		if level.Anomaly == "" {
			return level.Title
		}
		return i18n.New("command.linearize.with-anomaly", "Level", level.Title, "Anomaly", level.Anomaly)
	}
	printList := func(id string, levels []history.LevelResult) {
		if levels != nil {
			l.PrintWrapped("    ", "      ", i18n.New(id, "Levels", i18n.And(cli.Map(levels, title)...), "Count", len(levels)))
		}
	}
	holding, violated, undecided := result.Frontier()
	printList("command.linearize.strongest", holding)
	printList("command.linearize.weakest", violated)
	printList("command.linearize.undecided-levels", undecided)
	for _, level := range result.Levels {
		if text := title(level); l.Verbose {
			if result.IsDecisive(&level) {
				text = i18n.New("command.linearize.requested", "Level", text)
			}
			fmt.Fprintf(l.Out, "    %s: %s\n", l.Paint.ForStatus(level.Status, l.Text(level.Status.Describe())), l.Text(text))
		}
	}
	for _, level := range result.Levels {
		if level.Status == verdict.Holds && !level.Explanation.IsZero() {
			labcli.PrintParagraph(l.Out, "    ", "    ", l.Text(level.Explanation))
		}
	}
}

// printAnomalies prints each kind of anomaly with its count and an example. For the kind that violates the requested level, that is
// the counterexample. It reports whether it has printed the explanation of the result.
func (l *lab) printAnomalies(result *historyfile.FileResult) (isListed bool) {
	for _, a := range result.Anomalies {
		isDecisive := func(level history.LevelResult) bool { return result.IsDecisive(&level) && level.Anomaly == a.Anomaly }
		if slices.ContainsFunc(result.Levels, isDecisive) {
			a.Explanation, isListed = result.Explanation, true
		}
		cases := i18n.New("command.linearize.cases", "Anomaly", a.Anomaly, "Count", a.Count)
		if a.IsLowerBound {
			cases = i18n.New("command.linearize.cases-at-least", "Anomaly", a.Anomaly, "Count", a.Count)
		}
		fmt.Fprintln(l.Out, "    "+l.Paint.Strong(l.Text(cases)))
		labcli.PrintParagraph(l.Out, "      ", "      ", l.abbreviateExplanation(a.Explanation))
	}
	return isListed
}

// locateCounterexample lists the last lines of a counterexample whose explanation gives only times. It
// returns the empty message for any other result.
func locateCounterexample(result *historyfile.FileResult) i18n.Message {
	const linesMax = 20
	hasPlaces := result.Explanation.Has("history.place.line") || result.Explanation.Has("history.place.index")
	if hasPlaces || result.Report.Clock == history.LineNumbers {
		return i18n.Message{}
	}
	lines := result.CounterexampleLines()
	if len(lines) == 0 {
		return i18n.Message{}
	}
	texts := cli.Map(lines[max(len(lines)-linesMax, 0):], strconv.Itoa)
	if len(lines) > linesMax {
		texts[0] = "…"
	}
	return i18n.New("command.linearize.lines", "Lines", i18n.And(texts...), "Count", len(lines))
}

// abbreviateExplanation returns the text of an explanation, cut off after about two screens.
func (l *lab) abbreviateExplanation(explanation i18n.Message) string {
	const runesMax = 5000
	text := []rune(l.Text(explanation))
	if len(text) <= runesMax {
		return string(text)
	}
	return l.Text(i18n.New("command.linearize.abbreviated", "Text", string(text[:runesMax])))
}

// hintUnusedFields names the first few fields of a history file that were ignored.
func (l *lab) hintUnusedFields(file *fileSummary) {
	const namedMax = 5
	for _, unused := range file.Unused[:min(len(file.Unused), namedMax)] {
		l.Hint("%s: the field %s was ignored in %s", file.File, unused.Field, cli.Plural(unused.Count, "event"))
	}
	if others := len(file.Unused) - namedMax; others > 0 {
		l.Hint("%s: --json lists %s that no check uses", file.File, cli.Plural(others, "more field"))
	}
}
