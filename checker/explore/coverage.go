package explore

// Covering is a model that reports which branches a search has taken, besides the kinds of
// step.
type Covering interface {
	Model
	// Coverage lists the known branches, including those not taken. Call it only while no
	// worker is running.
	Coverage() []Branch
}

// Testing is a model that reports which properties it never puts to the test.
type Testing interface {
	Model
	// Untested reports this for a property that no state hit; call it after a search.
	Untested(property string) bool
}

// Branch is something that may happen in a model.
type Branch struct {
	// Of is the branch's category: "event", "note" …
	Of   string `json:"of"`
	Name string `json:"name"`
	// Taken counts the distinct situations in which it happened, 0 if none.
	Taken uint64 `json:"taken"`
}
