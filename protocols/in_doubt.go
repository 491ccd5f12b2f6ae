package protocols

// Resolver is a Node of an atomic commit protocol whose transactions in doubt an operator can list, and
// resolve with the command Resolve.
type Resolver interface {
	Node
	// ListInDoubt returns the transactions that wait for their outcome at this node, and those on which
	// it has guessed wrong, in increasing order. The caller must not modify their slices.
	ListInDoubt() []InDoubt
}

// InDoubt describes one participant's part of a transaction that may need an operator.
type InDoubt struct {
	// Transaction is the number of the transaction, as in notes.
	Transaction uint64
	// Keys holds the keys that the transaction has locked at this node. After a guess they are free,
	// and it holds those that the transaction writes.
	Keys []string
	// WaitsFor holds the other nodes that have a say in the outcome.
	WaitsFor []NodeID
	// Tentative is the decision, Commit or Abort, towards which the node's own log has taken a step, or else "".
	// That is a precommit or a preabort in three-phase commit, and the votes that an acceptor has accepted in Paxos Commit.
	Tentative string
	// IsCertain is true if the opposite of Tentative can no longer be decided. The node then refuses to guess it.
	IsCertain bool
	// Guess is the heuristic decision that the node has applied, Commit or Abort, or else "".
	Guess string
	// Outcome is the real outcome if that contradicts Guess (heuristic damage), and otherwise "".
	Outcome string
}

// Resolve is the command that makes a Resolver ask the other nodes for the outcome of a transaction in
// doubt, and apply it. The result is a Resolution.
type Resolve struct {
	// Transaction is the number of the transaction.
	Transaction uint64
	// Guess, if it is Commit or Abort, is applied if no node that answers knows the outcome.
	Guess string
	// Forget makes the node drop its report of heuristic damage instead, as xa_forget does in X/Open XA.
	Forget bool
}

// Resolution is the result of Resolve.
type Resolution struct {
	// Status says what has become of the transaction at the node.
	Status ResolutionStatus
	// Decision is the outcome or the guess to which Status refers. It is "" if the node does not have it.
	Decision string
	// Silent holds the nodes that were asked and have not answered.
	Silent []NodeID
}

// ResolutionStatus says how Resolve has ended.
type ResolutionStatus string

// These are the ways in which Resolve can end.
const (
	// NotInDoubt means that the node has applied the real outcome, or has no part of the transaction.
	NotInDoubt ResolutionStatus = "not-in-doubt"
	// StillInDoubt means that no node that answered knows the outcome, and that no guess was allowed.
	StillInDoubt ResolutionStatus = "in-doubt"
	// Guessed means that the node has applied a guess, now or earlier, and does not know the outcome.
	Guessed ResolutionStatus = "guessed"
	// GuessRefused means that the node is still in doubt, because another has guessed the opposite, or a log proves it.
	GuessRefused ResolutionStatus = "guess-refused"
	// DamageForgotten means that the node no longer reports its wrong guess.
	DamageForgotten ResolutionStatus = "forgotten"
)
