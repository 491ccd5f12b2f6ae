package ensemble

import (
	"context"
	"errors"
	"slices"
	"sync"

	"quorumlab/network/server/adminapi"
	"quorumlab/protocols"
)

// NodeDoubts is one server's list of transactions in doubt.
type NodeDoubts struct {
	adminapi.InDoubtList
	// Admin is the server's admin address.
	Admin string `json:"admin"`
	// Err says why the server has not answered, or is nil.
	Err error `json:"-"`
	// Problem is Err in words.
	Problem string `json:"problem,omitempty"`
}

// ListInDoubt asks the servers at the given admin addresses for their transactions in doubt. It fails if none answers.
func ListInDoubt(ctx context.Context, addresses []string) ([]NodeDoubts, error) {
	ctx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()
	nodes := make([]NodeDoubts, len(addresses))
	var requests sync.WaitGroup
	for i, address := range addresses {
		requests.Go(func() {
			node := &nodes[i]
			node.Admin = address
			if node.InDoubtList, node.Err = adminapi.GetInDoubt(ctx, address); node.Err != nil {
				node.Problem = node.Err.Error()
			}
		})
	}
	requests.Wait()
	var err error
	for _, node := range nodes {
		if node.Err == nil {
			return nodes, nil
		}
		if _, isRejection := errors.AsType[*adminapi.Error](node.Err); err == nil || isRejection { // That says more than a server that is down.
			err = node.Err
		}
	}
	return nil, Failed(err)
}

// FindOtherGuess returns a guess other than the given one that one of the nodes has listed for a transaction, or "".
func FindOtherGuess(nodes []NodeDoubts, transaction adminapi.TransactionID, guess string) string {
	for _, node := range nodes {
		for _, d := range node.Transactions {
			if d.Transaction == transaction && d.Guess != "" && d.Guess != guess {
				return d.Guess
			}
		}
	}
	return ""
}

// findObjection returns the decision that a further guess has to repeat, or "" if the given one may be made. A known outcome
// outweighs all guesses. Once both guesses have been made, neither is refused, or the keys would stay locked for good.
func findObjection(nodes []NodeDoubts, transaction adminapi.TransactionID, guess string) string {
	var outcomes, guesses []string
	for _, node := range nodes {
		for _, d := range node.Transactions {
			switch {
			case d.Transaction != transaction:
			case d.Outcome != "":
				outcomes = append(outcomes, d.Outcome)
			case d.IsCertain:
				outcomes = append(outcomes, d.Tentative)
			case d.Guess != "":
				guesses = append(guesses, d.Guess)
			}
		}
	}
	if len(outcomes) > 0 {
		guesses = outcomes
	}
	if len(guesses) == 0 || slices.Contains(guesses, guess) {
		return ""
	}
	return guesses[0]
}

// A Resolved is the result of resolving one node's part of a transaction.
type Resolved struct {
	adminapi.Resolution
	// Transaction identifies the transaction.
	Transaction adminapi.TransactionID
	// Node is the participant.
	Node protocols.NodeID
	// Err says why there is no Resolution, or is nil.
	Err error
}

// concurrentResolutions limits the requests in flight, each of which may wait for several timeouts.
const concurrentResolutions = 32

// Resolve sends request to each of nodes for each transaction that it has listed and to which the request applies.
// If only is not empty, it leaves out all other transactions.
func Resolve(ctx context.Context, nodes []NodeDoubts, only []adminapi.TransactionID, request adminapi.Resolve) []*Resolved {
	var results []*Resolved
	var requests sync.WaitGroup
	slots := make(chan struct{}, concurrentResolutions)
	for _, node := range nodes {
		for _, d := range node.Transactions {
			applies := d.Guess == ""
			if request.Forget {
				applies = d.Outcome != ""
			}
			if !applies || len(only) > 0 && !slices.Contains(only, d.Transaction) {
				continue
			}
			result := &Resolved{Transaction: d.Transaction, Node: node.Node}
			results = append(results, result)
			if opposite := findObjection(nodes, d.Transaction, request.Guess); request.Guess != "" && opposite != "" {
				result.Resolution = adminapi.Resolution{Status: protocols.GuessRefused, Decision: opposite} // The two may not reach each other.
				continue
			}
			own := request
			own.Transaction = d.Transaction
			slots <- struct{}{}
			requests.Go(func() {
				result.Resolution, result.Err = adminapi.ResolveTransaction(ctx, node.Admin, own)
				<-slots
			})
		}
	}
	requests.Wait()
	return results
}
