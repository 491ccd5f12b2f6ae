package labcmd

import (
	"io"
	"os"
	"strings"

	"quorumlab/checker/history"
	"quorumlab/checker/history/cyclesvg"
	"quorumlab/checker/history/historyfile"
	"quorumlab/checker/verdict"
	"quorumlab/tui/command/internal/cli"
)

// isolationHelp is the part of the help text of `linearize` about isolation levels.
const isolationHelp = `
Transactions are checked at these isolation levels, and --level selects the one that decides:
  read-uncommitted, read-committed   forbid G0 and internal, and then G1a, G1b and G1c
  cursor-stability                   read-committed that also forbids lost-update
  monotonic-atomic-view              read-committed that also forbids OTV (observed transaction vanishes)
  read-atomic-cerone, causal-cerone  also forbid fractured-read, and then causality-violation
  read-atomic, causal                the same, and a transaction sees the earlier ones of its session
  consistent-view, parallel-snapshot-isolation   also forbid lost-update and G-single
  snapshot-isolation                 also forbids G-nonadjacent, such as a long fork
  repeatable-read, serializable      also forbid G2-item, such as write skew
  strong-session-snapshot-isolation, strong-session-serializable   also keep each session's order
  strong-snapshot-isolation, strict-serializable                   also keep the order in real time
  strong-session-read-committed, strong-read-committed             keep either order in G0 and G1c; so
  strong-session-read-uncommitted, strong-read-uncommitted         do these in G0
A cycle that needs one of these orders has a name such as G-single-process or G-single-realtime.
--level read-atomic has sessions, as in Biswas and Enea. --consistency-models read-atomic has none, as in Elle.

The output names the strongest levels that hold and the weakest that fail, and then each kind of anomaly with
one example. It counts wrong reads, and cycles that have no transaction in common.

--allow and --forbid change the level by single anomalies. --allow NAME allows exactly what the selected
level reports as NAME. A level has no separate names for these special cases of what it forbids:
  read-atomic, causal and so on      report OTV as fractured-read
  consistent-view and all after it   report OTV, fractured-read and causality-violation as G-single
  the two levels with real time      report G-single-process as G-single-realtime, and so on
All other anomalies keep their names, so --allow G-single allows a fractured read but no lost-update.
The output says which violations of weaker levels were allowed; --forbid OTV would keep OTV forbidden.
At causal-cerone, fractured-read can be allowed only together with causality-violation.
--forbid NAME includes the special cases: G2-item includes G-nonadjacent, which includes G-single, which
includes lost-update. write-skew names G2-item without them, and long-fork names G-nonadjacent without them.

In a counterexample, client N is :process N, and T1 is the transaction that was invoked first. A line or
:index is that of the completion, if there is one. A counterexample that is too large to print is written
to a temporary file, unless --counterexample names one.

`

// setIsolationOptions validates the flags that concern isolation levels, and copies them to options.
func (f *linearizeFlags) setIsolationOptions(options *historyfile.CheckOptions, files []string) error {
	names := strings.Split(f.level, ",")
	for i, name := range names {
		if name == linearizable {
			names[i] = "strict-serializable"
		}
		if level, err := history.LevelByName(names[i]); f.level != "" && err != nil {
			return cli.UsageError("", "%v", err)
		} else if options.SessionOrder && level.NeedsRealTime() {
			return cli.UsageError("try --level "+history.SessionSerializable, "%s depends on real time, which --order session ignores", name)
		}
	}
	options.Level = strings.Join(names, ",")
	var err error
	if options.Allow, err = history.ParseAnomalies(f.allow); err != nil {
		return cli.UsageError("", "--allow: %v", err)
	}
	if options.Forbid, err = history.ParseAnomalies(f.forbid); err != nil {
		return cli.UsageError("", "--forbid: %v", err)
	}
	if (f.picture != "" || f.excerpt != "") && len(files) > 1 {
		return cli.UsageError("check them one by one", "--svg and --counterexample are for one history, found %d", len(files))
	}
	return nil
}

// drawCycle writes a picture of the cycle that violates the isolation level to the file name, unless
// name is "". source is the name of the history's file.
func (l *lab) drawCycle(source string, result *historyfile.FileResult, name string) error {
	if name == "" {
		return nil
	}
	if len(result.Cycle) == 0 {
		l.Hint("%s: no picture is written, because no cycle violates the level", source)
		return nil
	}
	return cli.CreateFile(name, func(w io.Writer) error {
		return cyclesvg.Write(w, &result.Result, result.Model, result.Report.Places.Describe, l.Text)
	})
}

// writeExcerpt writes the transactions that violate the isolation level to the history file name. If
// name is "", it writes them to a temporary file, and only if the explanation left some of them out.
// source is the name of the history's file.
func (l *lab) writeExcerpt(source string, result *historyfile.FileResult, name string) error {
	switch {
	case name == "" && !result.IsSummarized():
		return nil
	case result.Status != verdict.Violated || len(result.Levels) == 0:
		l.Hint("%s: no counterexample is written, because the isolation level is not violated", source)
		return nil
	case name == "":
		file, err := os.CreateTemp("", "counterexample-*.jsonl")
		if err != nil {
			l.Hint("%s: the counterexample is not written (%v); name a file with --counterexample", source, err)
			return nil
		}
		name = file.Name()
		if err := file.Close(); err != nil {
			return cli.FileError(name, err)
		}
	}
	excerpt, encode := result.Excerpt(result.History), historyfile.EncodeTransactions
	if lowerExtension(name) == ".edn" {
		encode = historyfile.EncodeTransactionsEDN
	}
	err := cli.CreateFile(name, func(w io.Writer) error { return encode(w, excerpt, result.Model) })
	if err == nil {
		l.Hint("%s: the counterexample is in %s (%s), which linearize can check with the same flags", source, name, cli.Plural(len(excerpt), "transaction"))
	}
	return err
}
