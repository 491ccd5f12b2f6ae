package commit_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/commit"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/commit/paxoscommit"
	"quorumlab/protocols/commit/threepc"
	"quorumlab/protocols/commit/twopc"
	"quorumlab/protocols/kv"
)

var _ commit.BalancePreserving = kv.Transaction{}

var nodeIDs = []protocols.NodeID{1, 2, 3}

// prefixes begin the keys of the nodes. A transaction writes a key of its own at each participant, and adds 1 to the
// key that is only the prefix.
var prefixes = map[protocols.NodeID]string{1: "a", 2: "i", 3: "z"}

type transaction struct {
	participants []protocols.NodeID
	// answer is protocols.Commit or protocols.Abort once the client knows the outcome.
	answer string
}

// interruptedRun is a cluster whose messages and fsyncs complete in a random order, until the power fails everywhere.
type interruptedRun struct {
	newNode      func(protocols.NodeID) commit.Shard
	nodes        [4]commit.Shard
	disks        [4]protocols.Disk
	queues       [4][4][]func() // by receiver and sender; the sender 0 is the disk
	transactions []transaction
}

func (r *interruptedRun) step(id protocols.NodeID, event protocols.Event) {
	var effects protocols.Effects
	r.nodes[id].Step(0, event, &effects)
	for _, effect := range effects {
		switch e := effect.(type) {
		case protocols.Send:
			r.queues[e.To][id] = append(r.queues[e.To][id], func() { r.step(e.To, protocols.Received{From: id, Message: e.Message}) })
		case protocols.Persist:
			r.queues[id][0] = append(r.queues[id][0], func() {
				for _, write := range e.Writes {
					r.disks[id].Apply(write)
				}
				r.step(id, protocols.Persisted{Mark: e.Mark})
			})
		case protocols.Reply:
			result, _ := e.Result.(kv.TransactionResult)
			r.transactions[e.Client-1].answer = protocols.Commit
			if e.Refusal != "" || result.Aborted {
				r.transactions[e.Client-1].answer = protocols.Abort
			}
		}
	}
}

func (r *interruptedRun) run(random *rand.Rand) {
	for _, id := range nodeIDs {
		r.nodes[id] = r.newNode(id)
		r.step(id, protocols.Recovered{})
	}
	for range random.IntN(600) {
		id := nodeIDs[random.IntN(3)]
		if queue := &r.queues[id][random.IntN(4)]; len(*queue) > 0 {
			next := (*queue)[0]
			*queue = (*queue)[1:]
			next()
		} else if random.IntN(30) == 0 {
			var t transaction
			var commands []kv.Command
			for _, i := range random.Perm(3)[:1+random.IntN(3)] {
				prefix := prefixes[nodeIDs[i]]
				t.participants = append(t.participants, nodeIDs[i])
				commands = append(commands, kv.Command{Op: kv.Put, Key: fmt.Sprint(prefix, len(r.transactions)), Value: "x"}, kv.Command{Op: kv.Add, Key: prefix, Value: "1"})
			}
			r.transactions = append(r.transactions, t)
			r.step(id, protocols.Requested{Client: protocols.ClientID(len(r.transactions)), Request: 1, Command: kv.Transaction{Commands: commands}})
		}
	}
}

// survivors returns the given nodes. If damages is true, the first loses a record that holds no write.
func (r *interruptedRun) survivors(ids []protocols.NodeID, damages bool, random *rand.Rand) (all []commit.Survivor) {
	for _, id := range ids {
		all = append(all, commit.Survivor{ID: id, Node: r.newNode(id), Disk: r.disks[id]})
	}
	if disk := &all[0].Disk; damages && len(disk.Log) > 0 {
		disk.Log, disk.Salvaged = slices.Clone(disk.Log), true
		switch at := random.IntN(len(disk.Log)); disk.Log[at].(type) {
		case resource.Prepared, resource.OnePhase:
		default:
			disk.Log[at] = nil
		}
	}
	return all
}

// check compares what was salvaged from the given nodes with the answers, and with itself.
func (r *interruptedRun) check(ids []protocols.NodeID, s commit.Salvaged) error {
	inDoubt, counts := map[string]bool{}, map[string]int{}
	for _, part := range s.InDoubt {
		for _, write := range part.Writes {
			inDoubt[write.Key] = true
		}
	}
	for i, t := range r.transactions {
		outcome := t.answer
		for _, id := range t.participants {
			key, found := fmt.Sprint(prefixes[id], i), protocols.Abort
			if s.Values[key] != "" {
				found = protocols.Commit
				counts[prefixes[id]]++
			}
			if !slices.Contains(ids, id) || inDoubt[key] {
				continue
			} else if outcome != "" && found != outcome {
				return fmt.Errorf("the key %s shows %s, and the client or another key %s", key, found, outcome)
			}
			outcome = found
		}
	}
	for _, id := range ids {
		if sum, _ := strconv.Atoi(s.Values[prefixes[id]]); sum != counts[prefixes[id]] {
			return fmt.Errorf("node %d has counted %d of %d transactions", id, sum, counts[prefixes[id]])
		}
	}
	return nil
}

// Whichever disks are left, an acknowledged transaction is in the result or is listed as in doubt, and none is there by half.
func TestSalvageAgreesWithTheClients(t *testing.T) {
	for name, test := range map[string]struct {
		protocol   protocols.Protocol
		parameters map[string]string
	}{
		"presumed abort":  {twopc.Protocol(), map[string]string{"presume": "abort"}},
		"presumed commit": {twopc.Protocol(), map[string]string{"presume": "commit"}},
		"e3pc":            {threepc.Protocol(), map[string]string{"termination": "e3pc"}},
		"paxos commit":    {paxoscommit.Protocol(), map[string]string{}},
	} {
		t.Run(name, func(t *testing.T) {
			test.parameters["ranges"] = "h,p"
			doubts, olderCopies := 0, 0
			for seed := range uint64(400) {
				test.parameters["snapshot_every"] = []string{"0", "7"}[seed%2]
				parameters, err := protocols.ParameterValues(test.protocol, test.parameters)
				if err != nil {
					t.Fatal(err)
				}
				r := &interruptedRun{newNode: func(id protocols.NodeID) commit.Shard {
					node, err := test.protocol.New(protocols.Config{Self: id, Nodes: nodeIDs, Machine: kv.NewKV(), Tick: time.Second, Parameters: parameters})
					if err != nil {
						t.Fatal(err)
					}
					return node.(commit.Shard)
				}}
				random := rand.New(rand.NewPCG(seed, 0))
				r.run(random)
				for _, id := range nodeIDs {
					if r.nodes[id].IsBehind(r.disks[id], r.disks[id%3+1]) {
						t.Fatalf("seed %d: the disk of node %d counts as an older copy", seed, id)
					} else if r.nodes[id].IsBehind(protocols.Disk{}, r.disks[id%3+1]) {
						olderCopies++
					}
				}
				for i, ids := range [][]protocols.NodeID{{1, 2, 3}, {1, 2, 3}, {2, 3}, {2, 3}, {3}} {
					s := commit.Salvage(r.survivors(ids, i%2 == 1, random), func(uint64) string { return "" })
					if err := r.check(ids, s); err != nil || i == 0 && len(s.InDoubt) > 0 || s.HasGuesses {
						t.Fatalf("seed %d, case %d: %v; %+v", seed, i, err, s)
					}
					if doubts += len(s.InDoubt); len(s.InDoubt) > 0 && i%2 == 0 {
						checkGuess(t, s, commit.Salvage(r.survivors(ids, false, random), func(uint64) string { return protocols.Commit }))
					}
				}
			}
			if doubts == 0 || olderCopies == 0 {
				t.Errorf("%d transactions were in doubt, and %d empty disks counted as older copies", doubts, olderCopies)
			}
		})
	}
}

func checkGuess(t *testing.T, without, with commit.Salvaged) {
	t.Helper()
	write := without.InDoubt[0].Writes[0]
	if len(with.InDoubt) > 0 || !with.HasGuesses || with.Values[write.Key] != write.Value {
		t.Fatalf("guessing commit turns %+v into %+v", without, with)
	}
}
