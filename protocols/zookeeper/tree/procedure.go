package tree

// A Procedure is a job of an operator that takes several log entries. A tree has at most one at a time.
type Procedure string

// These are the procedures, by the names that status and metrics show.
const (
	NoProcedure Procedure = ""
	Exporting   Procedure = "export"
	Restoring   Procedure = "restore"
	TakingOver  Procedure = "takeover"
	Undoing     Procedure = "undo"
	// Only a server reports the following two. They may overlap with the others.
	ChangingMembers    Procedure = "change of members"
	ReplacingPasswords Procedure = "replacement of passwords"
)

// Procedure returns the procedure that is in progress. An export lasts until it is canceled.
func (t *Tree) Procedure() Procedure {
	switch {
	case t.ExportStage != NotExporting:
		return Exporting
	case t.Restoring.InProgress() && isTakeover(t.Restoring.ID):
		return TakingOver
	case t.Restoring.InProgress():
		return Restoring
	case t.LoadStatus.InProgress() && isTakeover(t.LoadStatus.Backup):
		return TakingOver
	case t.LoadStatus.InProgress():
		return Restoring
	case t.Staged.Phase == GraftReceiving || t.Staged.Phase == GraftApplying:
		return Undoing
	}
	return NoProcedure
}

// AwaitsOperator reports whether a procedure cannot go on without a further command of its operator.
func (t *Tree) AwaitsOperator() bool {
	return t.ExportStage == Preparing || t.Procedure() == Restoring || t.Staged.Phase == GraftReceiving
}

// Withdraw is the command that takes a procedure back if Tree.AwaitsOperator is true. It has no result. It never thaws
// a frozen tree, on whose export ZooKeeper may have been started.
type Withdraw struct{}

func (t *Tree) withdraw() {
	if !t.AwaitsOperator() {
		return
	}
	switch t.Procedure() {
	case Exporting:
		t.export(Export{Stage: NotExporting})
	case Restoring:
		t.Restoring.Abandon()
		if t.LoadStatus.InProgress() {
			t.abandonLoad()
		}
	default:
		t.Staged = StagedGraft{}
	}
}
