package adminapi

import (
	"context"
	"fmt"
	"net/http"
	"strconv"
	"strings"

	"quorumlab/protocols"
)

// TransactionID is the number of a distributed transaction. Its text is the coordinator and a sequence number, as in "3.17".
type TransactionID uint64

// sequenceBits is how many low bits of a TransactionID hold the sequence number.
const sequenceBits = 48

// String returns the text of the ID.
func (id TransactionID) String() string {
	return fmt.Sprintf("%d.%d", uint64(id)>>sequenceBits, uint64(id)&(1<<sequenceBits-1))
}

// MarshalText implements encoding.TextMarshaler.
func (id TransactionID) MarshalText() ([]byte, error) { return []byte(id.String()), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (id *TransactionID) UnmarshalText(text []byte) error {
	before, after, _ := strings.Cut(string(text), ".")
	coordinator, coordinatorErr := strconv.ParseUint(before, 10, 64-sequenceBits)
	sequence, sequenceErr := strconv.ParseUint(after, 10, sequenceBits)
	if coordinatorErr != nil || sequenceErr != nil {
		return fmt.Errorf("%.40q is not a transaction, such as 3.17", text)
	}
	*id = TransactionID(coordinator<<sequenceBits | sequence)
	return nil
}

// DoubtSummary counts a node's transactions that may need an operator.
type DoubtSummary struct {
	// InDoubt is the number of transactions that hold locks while they wait for their outcome.
	InDoubt int `json:"inDoubt"`
	// Keys is the number of keys that they have locked.
	Keys int `json:"keys"`
	// OldestSeconds is how long, at least, the oldest has waited.
	OldestSeconds float64 `json:"oldestSeconds"`
	// Unconfirmed is the number of guesses whose real outcome the node does not know.
	Unconfirmed int `json:"unconfirmed"`
	// Damaged is the number of guesses that have proved wrong.
	Damaged int `json:"damaged"`
}

// InDoubtList is the response to GET /in-doubt.
type InDoubtList struct {
	// Node is the node's ID.
	Node protocols.NodeID `json:"node"`
	// Transactions holds those that hold locks, then the wrong guesses, and then the unconfirmed ones.
	Transactions []InDoubt `json:"transactions"`
	// Omitted is the number of further transactions, for which the response had no room.
	Omitted int `json:"omitted,omitempty"`
}

// InDoubt is the JSON form of a protocols.InDoubt.
type InDoubt struct {
	// Transaction identifies the transaction.
	Transaction TransactionID `json:"transaction"`
	// AgeSeconds is how long the transaction has been in doubt at the node. It is 0 after a guess.
	AgeSeconds float64 `json:"ageSeconds"`
	// IsOlder is true if the node has restarted since its vote, so that AgeSeconds counts only from then.
	IsOlder bool `json:"isOlder,omitempty"`
	// Keys holds the keys that the transaction has locked at the node, or after a guess those that it writes.
	Keys []string `json:"keys"`
	// WaitsFor holds the other nodes that have a say in the outcome.
	WaitsFor []protocols.NodeID `json:"waitsFor,omitempty"`
	// Unreachable holds those of them to which the node has no connection.
	Unreachable []protocols.NodeID `json:"unreachable,omitempty"`
	// Tentative is "commit" or "abort" if the node's own log has taken a step towards that, such as a precommit.
	Tentative string `json:"tentative,omitempty"`
	// IsCertain is true if the outcome can only be Tentative.
	IsCertain bool `json:"isCertain,omitempty"`
	// Guess is "commit" or "abort" if the node has guessed.
	Guess string `json:"guess,omitempty"`
	// Outcome is the real outcome if that contradicts Guess.
	Outcome string `json:"outcome,omitempty"`
}

// Resolve is the body of POST /resolve, and the JSON form of a protocols.Resolve.
type Resolve struct {
	// Transaction identifies the transaction.
	Transaction TransactionID `json:"transaction"`
	// Guess, if it is "commit" or "abort", is applied if no node that answers knows the outcome.
	Guess string `json:"guess,omitempty"`
	// Forget makes the node drop its report of a wrong guess instead.
	Forget bool `json:"forget,omitempty"`
}

// Resolution is the response to POST /resolve, and the JSON form of a protocols.Resolution.
type Resolution struct {
	// Status says what has become of the transaction at the node.
	Status protocols.ResolutionStatus `json:"status"`
	// Decision is the outcome or the guess to which Status refers, if the node has it.
	Decision string `json:"decision,omitempty"`
	// Silent holds the nodes that were asked and have not answered.
	Silent []protocols.NodeID `json:"silent,omitempty"`
}

// GetInDoubt returns the transactions in doubt at the node with the given admin address.
func GetInDoubt(ctx context.Context, address string) (list InDoubtList, err error) {
	err = request{method: http.MethodGet, path: "/in-doubt", response: &list}.sendIfAlive(ctx, address, "/healthz")
	return list, err
}

// ResolveTransaction has the node with the given admin address resolve its part of a transaction.
func ResolveTransaction(ctx context.Context, address string, resolve Resolve) (result Resolution, err error) {
	err = request{method: http.MethodPost, path: "/resolve?timeout=1m", body: resolve, response: &result}.sendIfAlive(ctx, address, "/healthz")
	return result, err
}
