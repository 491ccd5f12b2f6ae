package reports

import (
	"fmt"
	"io"
	"strings"
	"time"

	"quorumlab/checker/history/historyfile"
	"quorumlab/checker/history/workloads"
	"quorumlab/checker/record"
	"quorumlab/scenarios/runner"
)

// WriteHistory saves the history of the run's client operations under the path given by file. The
// history begins with writes of the keys' initial values. List-append transactions, if there are
// any, go to transactionsFile instead. The callback createFile must create the named file and pass
// it to its argument write.
//
// Maelstrom's workloads other than lin-kv are written to file in Jepsen's form: as EDN if its name
// ends in .edn, and otherwise as JSON.
func WriteHistory(r *runner.Result, createFile func(file string, write func(io.Writer) error) error, file, transactionsFile string) error {
	if r.Run.Service != nil {
		return fmt.Errorf("a history file cannot hold the requests of %s, which has a Service of its own\n  hint: a trace holds them", r.Run.Protocol)
	}
	if p := runner.Expectations(&r.Run); p.Workload != "" && p.Workload != workloads.Registers {
		recording := workloads.Recording{History: r.History, FaultsEnd: time.Duration(r.FaultsEnd()), SettleTime: p.WorkloadSettleTime}
		return createFile(file, func(w io.Writer) error {
			return workloads.ByName(p.Workload).WriteHistory(w, recording, r.HistoryFaults(), strings.HasSuffix(file, ".edn"))
		})
	}
	single, transactions := r.History.SplitTransactions()
	err := createFile(file, func(w io.Writer) error {
		return historyfile.Encode(w, append(record.InitialWrites(r.Initial), single...), r.HistoryFaults()...)
	})
	if err != nil || len(transactions) == 0 {
		return err
	}
	return createFile(transactionsFile, func(w io.Writer) error {
		return historyfile.Encode(w, transactions, r.HistoryFaults()...)
	})
}
