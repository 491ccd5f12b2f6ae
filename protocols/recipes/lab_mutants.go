package recipes

import (
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/mutant"
	"quorumlab/protocols/zookeeper"
)

// mutantSet provides the deliberate bugs that mutation testing plants in this package's
// applications.
type mutantSet struct{}

// Mutants returns the deliberate bugs that can be planted in this package's example programs, to
// test that the checkers find them.
func (mutantSet) Mutants() []protocols.Mutant { return mutants }

// Mutants returns the deliberate bugs that mutation testing plants in this package's simulated
// applications, such as lock clients and banks.
func Mutants() []protocols.Mutant { return mutant.Of[mutantSet]() }

// mutants lists the deliberate bugs that mutation testing plants in this package's simulated
// applications, whichever protocol the servers run. Some simulation scenarios enable the same bugs
// through parameters.
var mutants = []protocols.Mutant{
	{
		Name: "resource-without-fence", Property: "fencing",
		Bug:      "a resource accepts every fencing token, even that of a holder whose lock has expired",
		Source:   "Kleppmann, How to do distributed locking (2016)",
		Scenario: "fencing", Seeds: 100,
		Check: protocols.MutantCheck{Protocol: "primarybackup", Violates: "fencing", Steps: 12, Scenario: `
applications: {lock: [ann, bob], resource: account}
cluster: {nodes: 1}
check: {from: 1s, timers: 5, crashes: 0, fires: "poll,hold,work"}
`},
		Rule: mutant.AlterState(func(r *Resource) { r.Fenced = false }),
	},
	{
		Name: "delete-without-owner-check", Property: "lock",
		Bug:      "a holder releases a lease without checking that it still owns it, and so releases the next holder's",
		Source:   "Redis, Distributed Locks: DEL is unsafe unless the owner is compared first",
		Scenario: "locks", Seeds: 100,
		Check: protocols.MutantCheck{SkipReason: "lease expiry depends on real time, which the model checker does not model"},
		Rule: mutant.AlterState(func(h *LockClient) {
			if lease, ok := h.Lock.(*Lease); ok {
				lease.SkipOwnerCheck = true
			}
		}),
	},
	{
		Name: "lease-without-drift", Property: "lock",
		Bug:      "the holder uses a lease until it expires by the holder's own clock, which may be slower than the others'",
		Source:   "Gray, Cheriton: Leases (SOSP 1989): the holder's clock runs slow",
		Scenario: "configuration", Seeds: 100,
		Check: protocols.MutantCheck{SkipReason: "lease expiry depends on real time, which the model checker does not model"},
		Rule: mutant.After(func(_ *LockClient, _ protocols.Event, effects *protocols.Effects) {
			for i, effect := range *effects {
				if set, ok := effect.(protocols.SetTimer); ok && set.Timer.Name == timerLeaseExpiry.Name {
					set.Min = set.Min * 3 / 2
					set.Max = set.Max * 3 / 2
					(*effects)[i] = set
				}
			}
		}),
	},
	{
		Name: "job-shard-kept", Property: "job",
		Bug:      "a worker that has finished its shard does not release it, so that it looks abandoned",
		Source:   "Beyer et al., Site Reliability Engineering (2016), chapter 24: the end of a launch has to be recorded, too",
		Scenario: "scheduled-jobs", Seeds: 100,
		Check: protocols.MutantCheck{SkipReason: "without real time, the model checker cannot tell this bug from a slow worker, which also makes a job run twice"},
		Rule: func(m *protocols.MutantNode, now time.Duration, event protocols.Event, out *protocols.Effects) {
			w, works := m.Inner.(*Worker)
			received, _ := event.(protocols.Received)
			if done, ok := received.Message.(RunResult); works && ok && done.Request == (RunRequest{Shard: w.Shard, Instant: w.Running}) {
				w.Running = 0
				out.CancelTimer(timerRun)
				out.CancelTimer(timerLeaseExpiry)
				return
			}
			m.Inner.Step(now, event, out)
		},
	},
	{
		Name: "tcc-empty-cancel-forgotten", Property: "booked-once",
		Bug:      "a bank acknowledges a cancel that arrives before its try without recording it, so the later try reserves the amount forever",
		Source:   "Apache Seata, TCC mode: empty rollback and suspension, which the table tcc_fence_log prevents",
		Scenario: "tcc", Seeds: 100,
		Check: protocols.MutantCheck{Protocol: "paxos", Violates: "booked-once", Steps: 4, Scenario: `
applications: {teller: shop, bank: [stock, shipping]}
cluster: {nodes: 1}
clients: [{name: c1, at: shop}]
initial: {shelf: 100, truck: 0}
workload: {script: [{at: 2s, client: c1, transfer: {from: shelf, to: truck, amount: 20}}]}
check: {from: 1s, timers: 1, crashes: 0}
`},
		Rule: forgetCancel,
	},
	{
		Name: "outbox-after-write", Property: "settled",
		Bug:      "a bank writes the outbox message after the posting instead of atomically with it, and may crash in between",
		Source:   "Richardson, Microservices Patterns (2018), chapter 3: both writes belong in one transaction",
		Scenario: "outbox", Seeds: 100,
		Check: protocols.MutantCheck{Protocol: "primarybackup", Violates: "settled", Steps: 5, Scenario: `
parameters: {transfers: outbox}
applications: {teller: shop, bank: [database, loyalty]}
cluster: {nodes: 1}
clients: [{name: c1, at: shop}]
initial: {cash: 100, points: 0}
workload: {script: [{at: 2s, client: c1, transfer: {from: cash, to: points, amount: 20}}, {at: 9s, client: c1, write: cash, value: 1}]}
check: {from: 1s, operations: 2, crashes: 1}
`},
		Rule: mutant.After(func(_ *Bank, _ protocols.Event, effects *protocols.Effects) {
			mutant.RewriteWrites(*effects, func(writes []protocols.Write) []protocols.Write {
				posting, ok := writes[0].(protocols.Append).Record.(Posting)
				if !ok || !posting.Outbox {
					return writes
				}
				posting.Outbox = false
				return slices.Insert(writes, 0, protocols.Write(protocols.Append{Record: posting}))
			})
		}),
	},
	{
		Name: "registry-unwatched", Property: "versions-latest",
		Bug:      "a balancer reads the list of instances once, and does not watch it",
		Source:   "Java's networkaddress.cache.ttl, which can cache a DNS lookup forever",
		Scenario: "service-registry", Seeds: 100,
		Check: protocols.MutantCheck{SkipReason: "the bug violates only a liveness property, and a model with session pings never becomes idle"},
		Rule:  mutant.AlterSent(func(call *zookeeper.Request) { call.Watch = false }),
	},
	{
		Name: "revision-skipped", Property: "versions-all",
		Bug:      "a subscriber whose request for a revision times out continues with the next one",
		Source:   "etcd, Watch API: a new watch must start at the revision after the last one seen",
		Scenario: "configuration", Seeds: 100,
		Check: protocols.MutantCheck{Protocol: "primarybackup", Violates: "versions-all", Steps: 17, Scenario: `
parameters: {versions: each}
applications: {publisher: admin, subscriber: s1}
cluster: {nodes: 1}
check: {from: 1s, timers: 1, idle: 7, crashes: 0}
`},
		Rule: mutant.Before(func(f *ConfigClient, event protocols.Event) protocols.Event {
			key, reads := f.Source.(*KeySource)
			fired, _ := event.(protocols.TimerFired)
			if reads && key.KeepsEveryVersion && f.NoteKind == protocols.ConfigLearned && key.Client.InFlight && fired.Timer == timerRetry {
				key.Version++
				key.Client.InFlight = false
				key.Request(false, 0, new(protocols.Effects))
			}
			return event
		}),
	},
}

// forgetCancel plants a bug for mutation testing: a bank acknowledges the cancellation of a debit
// or credit that it has not seen yet, without recording it. The delayed original request then still
// takes effect.
func forgetCancel(m *protocols.MutantNode, now time.Duration, event protocols.Event, out *protocols.Effects) {
	b, ok := m.Inner.(*Bank)
	received, _ := event.(protocols.Received)
	order, _ := received.Message.(PostingRequest)
	if !ok || order.State != Cancelled || b.find(order.Transfer, order.Account, false) >= 0 {
		m.Inner.Step(now, event, out)
		return
	}
	out.Note(protocols.Note{Kind: protocols.Decided, Slot: uint64(order.Transfer), Text: protocols.Abort, Value: order.Posting})
	out.Send(received.From, PostingResponse{Transfer: order.Transfer, Account: order.Account, State: order.State})
}
