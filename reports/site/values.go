package site

import (
	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/stepper"
)

// Values adds to the level of values what the page cannot compute.
type Values struct {
	stepper.Values
	Clusters []Cluster
	Actions  []Action
}

type Cluster struct {
	stepper.Cluster
	// Rows holds the latest messages, if there are two clusters. One alone has a Picture.
	Rows []FoldedRow
}

type Action struct {
	stepper.Action
	// Time is rounded, as in "15 s".
	Time i18n.Message
}

// FoldedRow is a stepper.FoldedRow with its marks.
type FoldedRow struct {
	Label  i18n.Message
	Arrows []network.Pair
	// Nodes lists the nodes that get Glyph.
	Nodes []protocols.NodeID
	Glyph string
}

// maxFoldedRows is the length of Cluster.Rows.
const maxFoldedRows = 8

func newValues(from *stepper.Values) *Values {
	v := &Values{Values: *from}
	for _, c := range from.Clusters {
		cluster := Cluster{Cluster: c}
		if len(from.Clusters) > 1 {
			cluster.Rows = foldedRows(c.Tree)
		}
		v.Clusters = append(v.Clusters, cluster)
	}
	for _, a := range from.Actions {
		v.Actions = append(v.Actions, Action{a, stepper.RoundTime(a.Time)})
	}
	return v
}

func foldedRows(t *stepper.Tree) (rows []FoldedRow) {
	for _, row := range t.FoldedRows(maxFoldedRows) {
		glyph, nodes := row.Marks()
		rows = append(rows, FoldedRow{row.Label, row.Arrows, nodes, string(glyph)})
	}
	return rows
}
