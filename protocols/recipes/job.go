package recipes

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/notes"
)

// A job is to run once at each instant of a schedule. A crontab runs it on one machine, which nobody
// replaces. Schedulers for several machines (Quartz, XXL-JOB, ShedLock) keep a row in a database: the worker
// that advances it to the next instant runs the job. If that worker falls silent another one runs the job
// again, and if it was only paused the job runs twice. Nobody can tell the two cases apart, so jobs must be
// idempotent (Beyer et al., "Site Reliability Engineering", 2016, chapter 24).
//
// The row also has the features that people leave crontab for: the last runs, and an operator's
// orders to pause or rerun the job. The worker that records a failure raises an alert.

// Worker does a job whenever it is due, by its own clock.
type Worker struct {
	Client ServiceClient
	// Name is what rows call it. Outside is where the job has its effect.
	Name   string
	Target protocols.NodeID
	// Shards are the parts of the job, each with a row of its own: whoever is free takes the next.
	Shards []Shard
	// Schedule says when the job is due, Work is how long a part takes, Tick the time between two polls. After
	// TTL without a heartbeat another worker takes over; a worker that cannot send one stops before that.
	Schedule           Schedule
	RunTime, Tick, TTL time.Duration
	// AlertAfter is how long after its due time a part may take effect without an alarm; 0: no limit.
	AlertAfter time.Duration
	// Uncoordinated: it communicates with nobody (crontab). SkipMissed: of several missed instants it makes up only the last.
	Uncoordinated, SkipMissed bool
	// TrustClocks: it judges whether another worker is still working by the time that worker wrote into the row.
	TrustClocks bool

	// BootedAt is when it started: without a row, it knows nothing of what was due earlier.
	BootedAt time.Duration
	// Shard is the one it is checking or running, Doing the instant it is running it for, 0 for none.
	Shard   int
	Running time.Duration
	// Finished: the row must say that the run has ended. LeaseExpired: its last heartbeat is too old. Alerted: there was an alert.
	Finished, LeaseExpired, Alerted bool
	Failure                         string
	// Commands are the operators' orders; Obeys says that it is carrying out the first.
	Commands        []protocols.Requested
	CommandInFlight bool
}

// Schedule tells when a job is due.
type Schedule interface {
	// Next returns the first instant after an arbitrary time.
	Next(after time.Duration) time.Duration
}

// FixedInterval is the time between two instants.
type FixedInterval time.Duration

// Next implements Times.
func (e FixedInterval) Next(after time.Duration) time.Duration {
	return (max(after, 0)/time.Duration(e) + 1) * time.Duration(e)
}

// Shard is a part of the job, as a worker sees it.
type Shard struct {
	// Key is where its row is, Text the last value seen there, and Stale says that it has not changed for TTL.
	Key, Text string
	Row       Row
	Stale     bool
}

// Row is what the service keeps of a shard.
type Row struct {
	// Instant is the last scheduled instant that a worker has taken.
	Instant time.Duration `json:"instant"`
	// Worker is the worker running it, "" if none, Doing the instant it runs it for, and
	// Since its last heartbeat, by its own clock.
	Worker    string        `json:"worker,omitempty"`
	Running   time.Duration `json:"running,omitempty"`
	Heartbeat time.Duration `json:"heartbeat"`
	// Paused: it is not run when due. Again is an instant for which it is to be rerun.
	Paused bool          `json:"paused,omitempty"`
	Rerun  time.Duration `json:"rerun,omitempty"`
	// Runs are the last ones, in their order.
	Runs []Run `json:"runs,omitempty"`
}

// Run is what became of a shard at an instant.
type Run struct {
	Instant time.Duration `json:"instant"`
	EndedAt time.Duration `json:"ended"`
	Worker  string        `json:"worker"`
	Failure string        `json:"failure,omitempty"`
}

const maxRuns = 20

// ParseRow reads a row, which is empty before anybody has written it.
func ParseRow(text string) (r Row, err error) {
	err = json.Unmarshal([]byte(cmp.Or(text, "{}")), &r)
	return r, err
}

// Text returns what ParseRow reads.
func (r *Row) Text() string {
	text, _ := json.Marshal(r) // these are numbers and texts
	return string(text)
}

// ApplyCommand applies an operator's order to pause, resume or trigger the job. A trigger reruns it for the
// last instant at which it failed and has not been done since, or else for the last instant.
func (r *Row) ApplyCommand(order string) (known bool) {
	switch order {
	case "pause", "resume":
		r.Paused = order == "pause"
	case "trigger":
		r.Rerun = r.Instant
		for i, run := range r.Runs {
			done := func(later Run) bool { return later.Instant == run.Instant && later.Failure == "" }
			if run.Failure != "" && !slices.ContainsFunc(r.Runs[i:], done) {
				r.Rerun = run.Instant
			}
		}
	default:
		return false
	}
	return true
}

// endRun records that no worker is running it.
func (r *Row) endRun(now time.Duration, failure string) {
	r.Runs = append(r.Runs, Run{r.Running, now, r.Worker, failure})
	r.Runs, r.Worker = r.Runs[max(len(r.Runs)-maxRuns, 0):], ""
}

// RunRequest makes the job take effect for an instant, and RunResult reports the outcome.
type (
	RunRequest struct {
		Shard   int
		Instant time.Duration
	}
	RunResult struct {
		Request RunRequest
		Failure string
	}
)

const (
	// Alerted notes an alarm about part Term of a job; Slot gives the instant, as in Due, and Text says what is wrong.
	Alerted protocols.NoteKind = "alerted"
	// CommandApplied notes that an operator's order about a part is in force. Text has its last runs.
	CommandApplied protocols.NoteKind = "command-applied"
)

// shardName is what a shard is called, in the service and in notes.
func shardName(shard int) string { return fmt.Sprint("job ", shard+1) }

var timerRun = protocols.Timer{Name: "run"}

// Step implements protocols.Node.
func (w *Worker) Step(now time.Duration, event protocols.Event, out *protocols.Effects) {
	if result, ready := w.Client.Step(now, event, out); ready {
		if result != nil {
			w.onResult(result.(kv.Result), out)
		} else {
			w.BootedAt = now
			out.SetTimer(timerPoll, w.Tick, w.Tick)
		}
	}
	switch e := event.(type) {
	case protocols.Requested:
		w.Commands = append(w.Commands, e)
	case protocols.Received:
		if done, ok := e.Message.(RunResult); ok && !w.Finished && done.Request == (RunRequest{w.Shard, w.Running}) {
			w.Finished, w.Failure = true, done.Failure
			out.CancelTimer(timerRun)
			w.advance(now, out)
		}
	case protocols.TimerFired:
		switch e.Timer.Name {
		case timerStale.Name:
			w.Shards[e.Timer.Key].Stale = true
		case timerLeaseExpiry.Name:
			if w.LeaseExpired = true; !w.Finished {
				w.stop(out)
			}
		case timerRun.Name:
			out.Send(w.Target, RunRequest{w.Shard, w.Running})
			out.SetTimer(timerRun, w.Tick, w.Tick)
		case timerPoll.Name:
			out.SetTimer(timerPoll, w.Tick, w.Tick)
			w.advance(now, out)
		}
	}
}

// advance takes the next action, unless an answer is pending: it reports that it has finished or is still
// working, obeys an operator, or takes a shard that is due or that another worker seems to have abandoned.
func (w *Worker) advance(now time.Duration, out *protocols.Effects) {
	if w.Running != 0 && w.AlertAfter != 0 && now-w.Running > w.AlertAfter && !w.Alerted {
		w.Alerted = true
		w.alert("the job is late", out)
	}
	if !w.Client.IsIdle() {
		return
	}
	if w.Running == 0 {
		w.Shard = (w.Shard + 1) % len(w.Shards)
	}
	s := &w.Shards[w.Shard]
	row, stale, due := s.Row, s.Stale, w.dueInstant(s.Row.Instant, now)
	if w.TrustClocks {
		stale = now-row.Heartbeat >= w.TTL
	}
	switch {
	case w.Uncoordinated && w.Finished:
		w.stop(out)
		return
	case w.Uncoordinated && w.Running == 0 && due != 0:
		s.Row.Instant = due
		w.start(due, out)
		return
	case w.Uncoordinated, w.Running != 0 && !w.Finished && now-row.Heartbeat < w.TTL/4:
		return
	case w.Finished:
		row.endRun(now, w.Failure)
	case w.Running != 0:
	case len(w.Commands) > 0:
		w.startCommand(out)
		return
	case row.Worker != "" && stale:
		row.endRun(now, "the worker timed out")
		row.Worker = w.Name
	case row.Worker == "" && row.Rerun != 0:
		row.Worker, row.Running, row.Rerun = w.Name, row.Rerun, 0
	case row.Worker == "" && due != 0 && !row.Paused:
		row.Worker, row.Running, row.Instant = w.Name, due, due
	default:
		w.Client.Submit(kv.Command{Op: kv.Get, Key: s.Key}, out)
		return
	}
	row.Heartbeat = now
	w.replaceRow(row, out)
}

// dueInstant returns the instant for which a shard is to be done now, 0 for none.
func (w *Worker) dueInstant(last, now time.Duration) (due time.Duration) {
	for next := w.Schedule.Next(cmp.Or(last, w.BootedAt)); next <= now && (due == 0 || w.SkipMissed); next = w.Schedule.Next(next) {
		due = next
	}
	return due
}

// startCommand carries out an order that an operator writes to the key of a shard.
func (w *Worker) startCommand(out *protocols.Effects) {
	o := w.Commands[0]
	command, _ := o.Command.(kv.Command)
	at := slices.IndexFunc(w.Shards, func(s Shard) bool { return s.Key == command.Key })
	if w.Shard = max(at, 0); at >= 0 && command.Op == kv.Put {
		if row := w.Shards[at].Row; row.ApplyCommand(command.Value) {
			w.CommandInFlight = true
			w.replaceRow(row, out)
			return
		}
	}
	w.Commands = w.Commands[1:]
	out.Refuse(o.Client, o.Request, protocols.Unsupported)
}

// replaceRow asks to replace the row that it knows. The others start counting when they see
// the change, so a worker that counts from now knows in time that it has lost the job.
func (w *Worker) replaceRow(row Row, out *protocols.Effects) {
	w.LeaseExpired = false
	out.SetTimer(timerLeaseExpiry, w.TTL/2, w.TTL/2)
	s := &w.Shards[w.Shard]
	w.Client.Submit(kv.Command{Op: kv.CAS, Key: s.Key, Expect: s.Text, Absent: s.Text == "", Value: row.Text()}, out)
}

// onResult processes the service's answer. The worker that has put its name into the row runs the job.
func (w *Worker) onResult(r kv.Result, out *protocols.Effects) {
	s, asked, text := &w.Shards[w.Shard], w.Client.Command.(kv.Command), r.Value
	if r.Swapped {
		text = asked.Value
	}
	won, again := asked.Op == kv.CAS && text == asked.Value, s.Row.Rerun
	if text != s.Text {
		row, _ := ParseRow(text)
		*s = Shard{Key: s.Key, Text: text, Row: row}
		out.SetTimer(protocols.Timer{Name: timerStale.Name, Key: uint64(w.Shard)}, w.TTL, w.TTL)
	}
	switch mine := s.Row.Worker == w.Name; {
	case w.CommandInFlight:
		if w.CommandInFlight = false; won {
			out.Note(protocols.Note{Kind: CommandApplied, Term: uint64(w.Shard) + 1, Text: s.Row.describeRuns()})
			out.Reply(w.Commands[0].Client, w.Commands[0].Request, kv.Result{})
			w.Commands = w.Commands[1:]
		}
	case mine && won && w.Running == 0 && !w.LeaseExpired:
		w.start(s.Row.Running, out)
		w.Alerted = again != 0 // the operator who triggered it needs no alert
	case !mine && w.Running != 0:
		if won && w.Failure != "" {
			w.alert(w.Failure, out)
		}
		w.stop(out)
	}
}

// describeRuns describes the outcomes of the last few runs.
func (r *Row) describeRuns() string {
	var runs []string
	for _, run := range r.Runs[max(len(r.Runs)-5, 0):] {
		runs = append(runs, fmt.Sprint(run.Instant, " ", cmp.Or(run.Failure, "done")))
	}
	return strings.Join(runs, ", ")
}

func (w *Worker) start(instant time.Duration, out *protocols.Effects) {
	w.Running, w.Alerted = instant, false
	out.SetTimer(timerRun, w.RunTime, w.RunTime)
}

// stop makes it idle. A crash between the job's effect and the row update makes the job run again.
func (w *Worker) stop(out *protocols.Effects) {
	w.Running, w.Finished, w.Failure = 0, false, ""
	out.CancelTimer(timerRun)
	out.CancelTimer(timerLeaseExpiry)
}

func (w *Worker) alert(wrong string, out *protocols.Effects) {
	out.Note(protocols.Note{Kind: Alerted, Term: uint64(w.Shard) + 1, Slot: uint64(w.Running.Milliseconds()), Text: wrong})
}

// JobTarget is where jobs take effect, and somebody waits for them: it knows when they are due.
// It stands for the world: if it must remember attempts, it halts after a crash.
type JobTarget struct {
	Interval FixedInterval
	// Idempotent: it does nothing for an instant that it has already handled.
	Idempotent bool
	// FailEvery: the first attempt fails at one in this many instants; 0: never.
	FailEvery uint64
	Shards    int
	Instant   time.Duration       // the last that was due
	Attempts  map[RunRequest]bool // what was attempted, and whether it took effect
	Halted    bool
}

var timerDue = protocols.Timer{Name: "due"}

// Step implements protocols.Node.
func (o *JobTarget) Step(now time.Duration, event protocols.Event, out *protocols.Effects) {
	if e, boots := event.(protocols.Recovered); boots && (o.Idempotent || o.FailEvery != 0) {
		if o.Halted = !e.Disk.IsEmpty(); o.Halted {
			out.Note(protocols.Note{Kind: protocols.Halted, Text: "the job target models an external system and cannot survive a crash"})
		}
		out.Persist(1, protocols.SetMeta{Meta: IncarnationRecord{1}})
	}
	if o.Halted {
		return
	}
	switch e := event.(type) {
	case protocols.Recovered, protocols.TimerFired:
		next := o.Interval.Next(now)
		if due := next - time.Duration(o.Interval); due > o.Instant {
			o.Instant = due
			for shard := range o.Shards {
				out.Note(protocols.Note{Kind: notes.JobDue, Text: shardName(shard), Slot: uint64(due.Milliseconds())})
			}
		}
		next = o.Interval.Next(max(now, o.Instant)) - now
		out.SetTimer(timerDue, next, next)
	case protocols.Received:
		do, ok := e.Message.(RunRequest)
		if !ok {
			return
		}
		done, tried := o.Attempts[do]
		failure := ""
		if !tried && o.FailEvery != 0 && uint64(do.Instant/time.Duration(o.Interval))%o.FailEvery == 0 {
			failure = "the job failed"
		} else if !o.Idempotent || !done {
			out.Note(protocols.Note{Kind: notes.JobDone, Text: shardName(do.Shard), Slot: uint64(do.Instant.Milliseconds())})
		}
		put(&o.Attempts, do, failure == "")
		out.Send(e.From, RunResult{do, failure})
	}
}

// scheduleParameters are the parameters that workers and the world share.
var scheduleParameters = []protocols.Parameter{
	{Name: "every", Default: "5", Help: "ticks between two instants at which a job is due"},
	{Name: "shards", Default: "1", Help: "parts of the job, which different workers can run"},
}

// jobRecipe describes the recipe of a worker.
func jobRecipe() Recipe {
	parameters := append(slices.Clone(scheduleParameters), []protocols.Parameter{
		{Name: "schedule", Default: "shared", Choices: []string{"shared", "alone"}, Help: "whether a row in the service decides who runs the job, or each worker runs it on its own, as with crontab"},
		{Name: "takes", Default: "1", Help: "ticks that the job takes"},
		{Name: "job_timeout", Default: "10", Help: "ticks of silence after which another worker runs the job"},
		{Name: "late", Default: "0", Help: "ticks after its due time when a job that has not taken effect raises an alert, 0: never"},
		{Name: "timeout_clock", Default: "own", Choices: []string{"own", "worker"}, Help: "whether that time is measured by the observer's own clock, or as the difference between its clock and the worker's"},
	}...)
	return Recipe{
		Name: "job", Summary: "runs a job whenever it is due, alone or in turn with others", Parameters: parameters,
		SummaryFields: []string{"running for=Running"},
		Types: protocols.Types{
			"recipes.Worker": (*Worker)(nil),
			"recipes.FixedInterval":  FixedInterval(0),
			"recipes.RunRequest":     RunRequest{},
			"recipes.RunResult":   RunResult{},
		}, Invariants: protocols.StandardInvariants("job"), Notes: []protocols.NoteKind{Alerted, CommandApplied},
		New: func(p *Environment) protocols.Node {
			w := &Worker{
				Client: p.newClient(), Name: fmt.Sprint(uint64(p.Self)), Target: p.firstNode("outside"), Shards: make([]Shard, p.Between("shards", 1, 100)),
				Schedule: FixedInterval(p.Ticks("every", 1)), RunTime: p.Ticks("takes", 1), Tick: p.Tick, TTL: p.Ticks("job_timeout", 1), AlertAfter: p.Ticks("late", 0),
				Uncoordinated: p.Parameters["schedule"] == "alone", TrustClocks: p.Parameters["timeout_clock"] == "worker",
			}
			for i := range w.Shards {
				w.Shards[i].Key = shardName(i)
			}
			if w.Target == 0 {
				p.Err = errors.New("a job needs an application `outside`, where it takes effect")
			}
			return w
		},
	}
}

// jobTargetRecipe describes the recipe of the world.
func jobTargetRecipe() Recipe {
	parameters := append(slices.Clone(scheduleParameters), []protocols.Parameter{
		{Name: "once", Default: "off", Choices: []string{"on", "off"}, Help: "whether each scheduled run takes effect only once, however often it is repeated"},
		{Name: "fails", Default: "0", Help: "the first attempt fails at every n-th scheduled time, 0: never"},
	}...)
	return Recipe{
		Name: "outside", Summary: "is where jobs take effect", Parameters: parameters,
		SummaryFields: []string{"last due=Instant"},
		Types:         protocols.Types{"recipes.JobTarget": (*JobTarget)(nil)}, Notes: []protocols.NoteKind{notes.JobDue, notes.JobDone},
		New: func(p *Environment) protocols.Node {
			return &JobTarget{Interval: FixedInterval(p.Ticks("every", 1)), Shards: int(p.Between("shards", 1, 100)), Idempotent: p.Parameters["once"] == "on", FailEvery: p.Number("fails", 0)}
		},
	}
}
