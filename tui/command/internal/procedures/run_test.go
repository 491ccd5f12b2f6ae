//go:build unix

package procedures

import (
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"quorumlab/network/server/adminapi"
	"quorumlab/network/tcp"
)

// A run carries out one chain.
type run struct {
	*cluster
	ctx      context.Context
	root     string
	kind     *kind
	network  *network
	ledger   ledger
	clients  clients
	tools    tools
	replicas [4]atomic.Pointer[embeddedReplica]
	random   *rand.Rand
	serial   atomic.Int64
	// current is the state when the cluster was last at rest.
	current state
	// backups holds copies of the scheduled job's file, the oldest first. All are of the cluster or of its ancestors.
	backups []backup
	// discarded holds the other backups that were ever taken.
	discarded []backup
	// inDoubt lists the writes that the operator has given up in the current rescue.
	inDoubt result
	// isOver ends the chain early.
	isOver bool
	// transferTime is about how long it takes to send all data once.
	transferTime time.Duration

	counts           map[string]int
	journal, nodeLog lines
	violation        atomic.Pointer[string]
	cleanups         []func()
}

// execute runs a chain in a synctest bubble, up to its first violation.
func (r *run) execute(c chain) {
	ctx, cancel := context.WithCancel(adminapi.WithLogin(context.Background(), operatorLogin))
	r.ctx, r.cluster, r.network, r.random = ctx, &cluster{}, newNetwork(), rand.New(&lockedSource{source: rand.NewPCG(c.Seed, 0)})
	boot := time.Now().Add(-time.Hour)
	tcp.Dial, tcp.Listen, tcp.MachineClock = r.network.dial, r.network.listen, func() time.Duration { return time.Since(boot) }
	defer func() {
		if cause := recover(); cause != nil && cause != errViolated {
			panic(cause)
		}
	}()
	defer func() {
		cancel()
		r.crash(nodeIDs...)
		for _, cleanup := range slices.Backward(r.cleanups) {
			cleanup()
		}
		tcp.Sleep(context.Background(), 2*time.Minute) // The clock stops when this goroutine ends, and others may wait for a timeout.
	}()
	r.newCluster()
	r.start(nodeIDs...)
	r.awaitReady()
	r.clients, r.tools = r.kind.connect(r)
	r.cleanups = append(r.cleanups, r.clients.close)
	r.ledger.confirm(r.kind.empty)
	largeCount := pick(r.random, 0, 0, 3, 3, largeMax)
	r.transferTime = time.Duration(largeCount*len(r.newLargeValue())) * timePerByte
	r.clients.fill(largeCount)
	if r.work(); r.random.IntN(4) > 0 {
		r.backUp(noFault)
	}
	for _, step := range c.Steps {
		r.logf("=== %s, with %s", step.Procedure, step.Fault)
		procedures[step.Procedure](r, step.Fault)
		if r.counts[step.Procedure]++; r.isOver {
			return
		}
		r.work()
		if r.network.hasWithheld() {
			r.logf("the withheld request arrives")
			r.network.deliverWithheld()
			r.sleep(abandonTime)
			r.settle()
		}
	}
	if !r.kind.isSharded && !r.kind.isEmbedded {
		r.mustSucceed("the comparison of the replicas", r.operate(r.ctx, "compare"))
	}
}

// work lets the clients work for a moment.
func (r *run) work() {
	stop := r.startClients(false)
	r.sleep(60 * time.Millisecond)
	stop()
	r.settle()
}

// observe returns the state once all nodes serve. No client may be working.
func (r *run) observe() (whole state) {
	if r.awaitReady(); r.ledger.hasOpenWrites() {
		r.sleep(5 * time.Second) // A node may still execute a request whose client has given up.
	}
	var err error
	r.await("the data cannot be read", func() bool {
		whole, err = r.clients.read()
		return err == nil
	})
	return whole
}

// settle checks that the cluster has what the ledger says.
func (r *run) settle() {
	whole := r.observe()
	r.check("the cluster has lost or changed a write", r.ledger.violationsSince(r.ledger.now(), whole))
	r.confirm(whole)
	r.clients.rest()
}

func (r *run) confirm(whole state) {
	r.ledger.confirm(whole)
	r.current = whole
}

// checkAttempt checks that a command which should make the given writes has made all of them, or none if it has failed.
// It reports which.
func (r *run) checkAttempt(procedure string, attempt result, isDisturbed bool, whole state, effect ...*write) (isDone bool) {
	now := r.ledger.now()
	ifDone, ifNot := r.ledger.with(effect...).violationsSince(now, whole), r.ledger.violationsSince(now, whole)
	switch {
	case attempt.code == 0:
		r.check(procedure+" has succeeded with a wrong result", ifDone)
	case !isDisturbed:
		r.check(procedure+" has failed, but changed something", ifNot)
	case ifDone != nil && ifNot != nil:
		r.check(procedure+" has happened in part", slices.Concat([]string{"if it has happened:"}, ifDone, []string{"if it has not:"}, ifNot))
	}
	r.confirm(whole)
	return attempt.code == 0 || ifNot != nil
}

// errViolated is the panic that ends a run.
var errViolated = new("the contract is violated")

// report records a violation. Any goroutine may call it, and the next check ends the run.
func (r *run) report(rule string) {
	r.logf("VIOLATION: %s", rule)
	r.violation.CompareAndSwap(nil, &rule)
}

func (r *run) check(rule string, problems []string) {
	if len(problems) > 0 {
		r.report(rule)
		r.logf("%s", strings.Join(problems, "\n"))
	}
	if r.violation.Load() != nil {
		panic(errViolated)
	}
}

func (r *run) fail(rule, format string, args ...any) {
	r.check(rule, []string{fmt.Sprintf(format, args...)})
}

func (r *run) must(err error) {
	if err != nil {
		r.fail("a step fails without a cause", "%v", err)
	}
}

// mustSucceed is for a command that nothing has disturbed.
func (r *run) mustSucceed(procedure string, attempt result) {
	if attempt.code != 0 {
		r.fail(procedure+" fails without a cause", "exit code %d", attempt.code)
	}
}

// await waits for a condition that needs no operator.
func (r *run) await(problem string, isMet func() bool) {
	for began := time.Now(); !isMet(); r.sleep(100*time.Millisecond + time.Since(began)/4) {
		if time.Since(began) > 3*time.Minute {
			r.fail(problem, "after three minutes")
		}
	}
}

func (r *run) sleep(d time.Duration) { tcp.Sleep(r.ctx, d) }

func (r *run) upTo(d time.Duration) time.Duration {
	return time.Duration(r.random.Int64N(int64(d) + 1))
}

func pick[T any](random *rand.Rand, choices ...T) T { return choices[random.IntN(len(choices))] }

// newName returns an unused path.
func (r *run) newName(kind string) string {
	return filepath.Join(r.root, fmt.Sprint(kind, "-", r.serial.Add(1)))
}

// readFile returns nil if there is no such file.
func (r *run) readFile(name string) []byte {
	content, _ := os.ReadFile(name)
	return content
}

func exists(name string) bool {
	_, err := os.Stat(name)
	return err == nil
}

func (r *run) logf(format string, args ...any) {
	text := strings.TrimSpace(strings.ReplaceAll(fmt.Sprintf(format, args...), r.root+"/", ""))
	fmt.Fprintln(&r.journal, time.Now().UTC().Format("15:04:05.000"), strings.ReplaceAll(text, "\n", "\n               "))
}

// lines collects what several goroutines write, one line at a time.
type lines struct {
	mu  sync.Mutex
	all []string
}

func (l *lines) Write(line []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !bytes.Contains(line, []byte("the server dropped a client")) { // These would crowd out all others.
		l.all = append(l.all, string(line))
	}
	return len(line), nil
}

func (l *lines) last(count int) string { return strings.Join(l.all[max(0, len(l.all)-count):], "") }

type lockedSource struct {
	mu     sync.Mutex
	source rand.Source
}

func (s *lockedSource) Uint64() uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.source.Uint64()
}
