package reports

import (
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios"
	"quorumlab/scenarios/spec"
)

// These are the values of Question.Name, in the order of the page.
const (
	questionReplicas  = "replicas"
	questionTransfers = "transfers"
)

// Question is one comparison of a report, with a first screen of its own. Of replicas it asks what they give up in a
// partition (CAP), and of transfers between databases whether they wait or show their steps (ACID or BASE).
type Question struct {
	// Name is "replicas" or "transfers".
	Name string `json:"name"`
	Conclusion
	// Designs holds the IDs of its rows.
	Designs []string `json:"designs"`

	// rows is a part of Report.Rows.
	rows []RowReport
}

// Conclusion is what the first screen of a question says above its table.
type Conclusion struct {
	// Answer says in one sentence what the report has found.
	Answer i18n.Message `json:"answer"`
	// Price says what the best designs give up, and how they differ. It may be empty.
	Price i18n.Message `json:"price,omitzero"`
	// Inputs says what was assumed. It is nil for recorded histories.
	Inputs *Inputs `json:"inputs,omitempty"`
}

// chooseQuestions gives the rows of a scenario the question that fits its workload. That is the one on transfers if
// some design spreads transactions over several nodes, or if a target is about them.
func chooseQuestions(lab *scenarios.Lab, rows []Row) {
	question := questionReplicas
	for _, row := range rows {
		run := row.Phases[0].Run
		protocol, _ := lab.ProtocolOf(run)
		t := run.Targets
		if hasTransactionsAcrossNodes(protocol) && len(transferRoutes(run)) > 0 || t.TransferLatency != nil || t.AllOrNothing || t.HalfVisible != nil || t.Locked != nil {
			question = questionTransfers
		}
	}
	for i := range rows {
		if !rows[i].isInComparison() {
			rows[i].question = question
		}
	}
}

func hasTransactionsAcrossNodes(p protocols.Protocol) bool {
	return p.Sharded && slices.Contains(p.Notes(), protocols.TxnStarted)
}

// route is a client and the keys among which it may transfer, or on which it runs transactions.
type route struct {
	client protocols.ClientID
	keys   []string
	// isDirected is true if it only transfers from the first key to the second.
	isDirected bool
}

// transferRoutes returns the routes of a run's workload.
func transferRoutes(run *spec.Run) (routes []route) {
	for _, g := range run.Random {
		if slices.ContainsFunc(g.Mix, func(w spec.Weight) bool { return w.Kind == spec.Transfer || w.Kind == spec.Transaction }) && len(g.Keys) > 1 {
			routes = append(routes, mapOf(g.Clients, func(c protocols.ClientID) route { return route{client: c, keys: g.Keys} })...)
		}
	}
	for _, op := range run.Script {
		if op.Kind == spec.Transfer {
			routes = append(routes, route{op.Client, []string{op.Key, op.To}, true})
		} else if keys := slices.Compact(mapOf(op.Lists, func(step spec.ListStep) string { return step.Key })); len(keys) > 1 {
			routes = append(routes, route{client: op.Client, keys: keys})
		}
	}
	return routes
}

// askQuestions divides the summaries of m's rows among their questions, and answers those.
func (m *Measurements) askQuestions(rows []RowReport) (questions []*Question) {
	for first := 0; first < len(rows); {
		q := &Question{Name: rows[first].question}
		end := first
		for ; end < len(rows) && rows[end].question == q.Name; end++ {
			q.Designs = append(q.Designs, rows[end].ID)
		}
		if q.rows = rows[first:end]; !m.isRecorded {
			q.Inputs = describeInputs(m.rows[first:end], len(m.seeds))
		}
		q.alignStrips()
		q.Answer, q.Price = q.answer()
		questions, first = append(questions, q), end
	}
	return questions
}

// questionOf returns the question that one of the report's rows belongs to.
func (r *Report) questionOf(row *RowReport) *Question {
	return *find(r.Questions, func(q **Question) bool { return (*q).Name == row.question })
}
