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
)

// A job must run once at each instant of a schedule. Cron runs it on one machine, which nothing
// replaces. Distributed schedulers (Quartz, XXL-JOB, ShedLock) keep a row in a database, and the
// worker that advances the row to the next instant runs the job. If that worker falls silent,
// another one runs the job again; if the first was only paused, the job runs twice. The two cases
// cannot be told apart, so jobs must be idempotent (Beyer et al., "Site Reliability Engineering",
// 2016, chapter 24).
//
// The row also holds the history of recent runs, and an operator's commands to pause or rerun the
// job. The worker that records a failure raises an alert.

// Worker is a node of a distributed job scheduler. It runs a periodic job whenever the job is due
// by the worker's own clock, and coordinates with other workers through one record ("row") per
// shard of the job in a replicated store.
type Worker struct {
	// Client reads and writes the state of the job's shards in the replicated store.
	Client ServiceClient
	// Name identifies the worker as the owner of a shard in the replicated store.
	Name string
	// Target is the node that executes the job when it receives a RunRequest.
	Target protocols.NodeID
	// Shards are the independent parts of the job. Any idle worker may claim any of them.
	Shards []Shard
	// Schedule says when the job is due.
	Schedule Schedule
	// RunTime is how long the worker works on a shard before it asks Target to make the run take
	// effect.
	RunTime time.Duration
	// Tick is the interval between the worker's polls of the replicated store.
	Tick time.Duration
	// TTL is how long a shard's owner may write no heartbeat before another worker takes over. An
	// owner that cannot write a heartbeat stops before then.
	TTL time.Duration
	// AlertAfter is how long after its due time an unfinished run raises an alert, or 0 for never.
	AlertAfter time.Duration
	// Uncoordinated is true if the worker runs every job without consulting the replicated store,
	// like cron.
	Uncoordinated bool
	// SkipMissed is true if, of several missed due times, the worker runs the job only for the
	// last.
	SkipMissed bool
	// TrustClocks is true if the worker compares the timestamp of another worker's heartbeat with
	// its own clock. Otherwise it times how long the shard's stored state has been unchanged.
	TrustClocks bool

	// BootedAt is when the worker started. If a shard has never been run, earlier due times are
	// skipped.
	BootedAt time.Duration
	// Shard is the index of the shard that the worker is checking or running.
	Shard int
	// Running is the due time of the run in progress, or 0 if the worker is idle.
	Running time.Duration
	// Finished is true if the current run has ended, but the replicated store does not record that
	// yet.
	Finished bool
	// LeaseExpired is true if the worker's last write of the shard's state is so old that it must
	// give the shard up.
	LeaseExpired bool
	// Alerted is true if the current run needs no further alert for being late.
	Alerted bool
	// Failure says why the finished run failed, and is "" if it succeeded.
	Failure string
	// Commands holds, in order, the unanswered requests from administrators to pause, resume or
	// trigger the job.
	Commands []protocols.Requested
	// CommandInFlight is true while the write for the first of Commands is in flight.
	CommandInFlight bool
}

// Schedule determines the instants at which a job is due.
type Schedule interface {
	// Next returns the first time after t at which the job is due.
	Next(t time.Duration) time.Duration
}

// FixedInterval is a Schedule that is due at every positive multiple of a duration.
type FixedInterval time.Duration

// Next returns the first time after t at which a periodic job is due. The job is due at every
// positive multiple of the interval f.
func (f FixedInterval) Next(t time.Duration) time.Duration {
	return (max(t, 0)/time.Duration(f) + 1) * time.Duration(f)
}

// Shard is a worker's view of one part of a scheduled job: the record in the replicated store that
// says who runs that part, as the worker last saw it.
type Shard struct {
	// Key is the key under which the replicated store holds the shard's state.
	Key string
	// Text is the shard's stored state, as JSON, when the worker last saw it.
	Text string
	// Row is the parsed form of Text.
	Row Row
	// Stale is true if Text has not changed for the worker's TTL.
	Stale bool
}

// Row is the record through which workers coordinate a cron-like job. A job may be divided into
// shards that run independently, and each shard has one Row. It says who runs the shard, for which
// scheduled time, and how recent runs ended. The replicated store holds it as JSON.
type Row struct {
	// Instant is the latest due time of the job that a worker has claimed.
	Instant time.Duration `json:"instant"`
	// Worker is the name of the worker that is running the shard, or "" if none is.
	Worker string `json:"worker,omitempty"`
	// Running is the due time of the current or most recent run.
	Running time.Duration `json:"running,omitempty"`
	// Heartbeat is when a worker last wrote the row, by that worker's clock.
	Heartbeat time.Duration `json:"heartbeat"`
	// Paused is true if an administrator has suspended the job's schedule.
	Paused bool `json:"paused,omitempty"`
	// Rerun is the due time of a run that an operator wants repeated, or 0.
	Rerun time.Duration `json:"rerun,omitempty"`
	// Runs holds the most recent runs, oldest first.
	Runs []Run `json:"runs,omitempty"`
}

// Run records one finished attempt to execute one shard (an independent part) of a scheduled job.
type Run struct {
	// Instant is when the run was due.
	Instant time.Duration `json:"instant"`
	// EndedAt is when the end of the run was recorded.
	EndedAt time.Duration `json:"ended"`
	// Worker is the name of the worker that ran the shard.
	Worker string `json:"worker"`
	// Failure says why the run failed, and is "" if it succeeded.
	Failure string `json:"failure,omitempty"`
}

// maxRuns is the number of recent executions that are kept in the history of each shard of a
// scheduled job.
const maxRuns = 20

// ParseRow decodes from JSON the record through which workers coordinate a cron-like job. The empty
// string gives the zero Row.
func ParseRow(text string) (r Row, err error) {
	err = json.Unmarshal([]byte(cmp.Or(text, "{}")), &r)
	return r, err
}

// Text returns r, the state of one shard (an independent part) of a scheduled job, as the JSON that
// is kept in the replicated store.
func (r *Row) Text() string {
	text, _ := json.Marshal(r) // Numbers and strings always encode.
	return string(text)
}

// ApplyCommand applies an operator's command to r, the stored state of one shard of a cron-like
// job, and reports whether the command is known. "pause" and "resume" switch the schedule off and
// on. "trigger" asks to repeat a past execution of the job: the latest one that is still marked as
// failed or, if there is none, the latest of all.
func (r *Row) ApplyCommand(command string) (known bool) {
	switch command {
	case "pause", "resume":
		r.Paused = command == "pause"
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

// endRun records that the current execution of a scheduled job's shard has ended, and frees the
// shard for any worker. failure says why the execution failed, and is "" if it succeeded.
func (r *Row) endRun(now time.Duration, failure string) {
	r.Runs = append(r.Runs, Run{r.Running, now, r.Worker, failure})
	r.Runs = r.Runs[max(len(r.Runs)-maxRuns, 0):]
	r.Worker = ""
}

// RunRequest is the message by which a worker of a distributed job scheduler executes one shard (an
// independent part) of a job. It goes to the node that simulates the system on which the job acts.
type RunRequest struct {
	// Shard is the index of the shard.
	Shard int
	// Instant is the time for which this execution of the job was scheduled.
	Instant time.Duration
}

// RunResult is the external system's response to a worker's request to execute one shard of a
// scheduled job.
type RunResult struct {
	// Request repeats the request.
	Request RunRequest
	// Failure says why the run failed, and is "" if it succeeded.
	Failure string
}

// These are the kinds of event that the workers of a cron-like job report in the trace. A job may
// be divided into shards, which run independently.
const (
	// Alerted is the kind of event by which a worker reports a late or failed run. Its Term field
	// holds the shard's number, starting at 1, Slot the due time in milliseconds, and Text what is
	// wrong.
	Alerted protocols.NoteKind = "alerted"
	// CommandApplied is the kind of event by which a worker reports that it has stored an
	// operator's command for a shard. Its Term field holds the shard's number, and Text lists the
	// shard's recent runs.
	CommandApplied protocols.NoteKind = "command-applied"
)

// shardName returns the name of one shard (an independent part) of a scheduled job, such as "job 1"
// for index 0. The name is also the key under which the shard's state is stored.
func shardName(index int) string { return fmt.Sprint("job ", index+1) }

// timerRun fires when a worker must send, or resend, its request to execute one shard of a
// scheduled job. The request goes to the node on which the job takes effect.
var timerRun = protocols.Timer{Name: "run"}

// Step handles one event of a worker that runs a scheduled job. The job is divided into shards, and
// at every tick the worker reads the state of one shard from the replicated store. If that shard is
// due or abandoned, the worker claims it and asks the node w.Target to execute it. The worker
// writes heartbeats to the store while it waits, and finally records the outcome there.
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
			w.Finished = true
			w.Failure = done.Failure
			out.CancelTimer(timerRun)
			w.advance(now, out)
		}
	case protocols.TimerFired:
		switch e.Timer.Name {
		case timerStale.Name:
			w.Shards[e.Timer.Key].Stale = true
		case timerLeaseExpiry.Name:
			w.LeaseExpired = true
			if !w.Finished {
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

// advance sends the next request of this job worker to the replicated key-value store, unless a
// request is in flight. Depending on the worker's state, the request records the end of an
// execution of the scheduled job, writes a heartbeat, applies an operator's command, claims a shard
// (part) of the job, or reads a shard's state.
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
	row := s.Row
	stale := s.Stale
	due := w.dueInstant(s.Row.Instant, now)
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
		row.Worker = w.Name
		row.Running = row.Rerun
		row.Rerun = 0
	case row.Worker == "" && due != 0 && !row.Paused:
		row.Worker = w.Name
		row.Running = due
		row.Instant = due
	default:
		w.Client.Submit(kv.Command{Op: kv.Get, Key: s.Key}, out)
		return
	}
	row.Heartbeat = now
	w.replaceRow(row, out)
}

// dueInstant returns the scheduled time for which the job must be run now, or 0 if none is due.
// lastClaimed is the latest scheduled time for which some worker has already taken on the job.
func (w *Worker) dueInstant(lastClaimed, now time.Duration) (due time.Duration) {
	for next := w.Schedule.Next(cmp.Or(lastClaimed, w.BootedAt)); next <= now && (due == 0 || w.SkipMissed); next = w.Schedule.Next(next) {
		due = next
	}
	return due
}

// startCommand begins to execute the oldest queued command with which an operator controls a
// scheduled job. A valid command is a key-value Put of "pause", "resume" or "trigger" to the key of
// one of the job's shards; anything else is refused. The worker executes it by updating the shard's
// record in the replicated store.
func (w *Worker) startCommand(out *protocols.Effects) {
	o := w.Commands[0]
	command, _ := o.Command.(kv.Command)
	at := slices.IndexFunc(w.Shards, func(s Shard) bool { return s.Key == command.Key })
	w.Shard = max(at, 0)
	if at >= 0 && command.Op == kv.Put {
		if row := w.Shards[at].Row; row.ApplyCommand(command.Value) {
			w.CommandInFlight = true
			w.replaceRow(row, out)
			return
		}
	}
	w.Commands = w.Commands[1:]
	out.Refuse(o.Client, o.Request, protocols.Unsupported)
}

// replaceRow updates the stored record of the worker's current shard (one part of a scheduled job)
// to the given row, by compare-and-swap. The write also renews the worker's lease on that shard, so
// replaceRow restarts the lease timer. The timer fires before other workers may take the shard
// over.
func (w *Worker) replaceRow(row Row, out *protocols.Effects) {
	w.LeaseExpired = false
	out.SetTimer(timerLeaseExpiry, w.TTL/2, w.TTL/2)
	s := &w.Shards[w.Shard]
	w.Client.Submit(kv.Command{Op: kv.CAS, Key: s.Key, Expect: s.Text, Absent: s.Text == "", Value: row.Text()}, out)
}

// onResult handles the key-value store's response to this worker's read or compare-and-swap. The
// key holds the state of one shard (part) of a scheduled job, including which worker owns it. If
// this worker has just claimed the shard, it starts to execute it. If this worker is no longer the
// owner, it stops.
func (w *Worker) onResult(r kv.Result, out *protocols.Effects) {
	s := &w.Shards[w.Shard]
	asked := w.Client.Command.(kv.Command)
	text := r.Value
	if r.Swapped {
		text = asked.Value
	}
	won := asked.Op == kv.CAS && text == asked.Value
	again := s.Row.Rerun
	if text != s.Text {
		row, _ := ParseRow(text)
		*s = Shard{Key: s.Key, Text: text, Row: row}
		out.SetTimer(protocols.Timer{Name: timerStale.Name, Key: uint64(w.Shard)}, w.TTL, w.TTL)
	}
	mine := s.Row.Worker == w.Name
	switch {
	case w.CommandInFlight:
		w.CommandInFlight = false
		if won {
			out.Note(protocols.Note{Kind: CommandApplied, Term: uint64(w.Shard) + 1, Text: s.Row.describeRuns()})
			out.Reply(w.Commands[0].Client, w.Commands[0].Request, kv.Result{})
			w.Commands = w.Commands[1:]
		}
	case mine && won && w.Running == 0 && !w.LeaseExpired:
		w.start(s.Row.Running, out)
		w.Alerted = again != 0 // An operator's rerun is late on purpose.
	case !mine && w.Running != 0:
		if won && w.Failure != "" {
			w.alert(w.Failure, out)
		}
		w.stop(out)
	}
}

// describeRuns returns, as one line, the due times and outcomes of the last five executions of a
// scheduled job's shard.
func (r *Row) describeRuns() string {
	var runs []string
	for _, run := range r.Runs[max(len(r.Runs)-5, 0):] {
		runs = append(runs, fmt.Sprint(run.Instant, " ", cmp.Or(run.Failure, "done")))
	}
	return strings.Join(runs, ", ")
}

// start makes the worker begin its current part (shard) of a periodic, cron-like job. dueTime is
// the time for which this run of the job was scheduled.
func (w *Worker) start(dueTime time.Duration, out *protocols.Effects) {
	w.Running = dueTime
	w.Alerted = false
	out.SetTimer(timerRun, w.RunTime, w.RunTime)
}

// stop ends the worker's current execution of a shard of the job, and makes the worker idle. Unless
// the replicated store records that execution as finished, another worker will execute the shard
// again.
func (w *Worker) stop(out *protocols.Effects) {
	w.Running = 0
	w.Finished = false
	w.Failure = ""
	out.CancelTimer(timerRun)
	out.CancelTimer(timerLeaseExpiry)
}

// alert reports that the current execution of the scheduled job is late or has failed. problem says
// what is wrong.
func (w *Worker) alert(problem string, out *protocols.Effects) {
	out.Note(protocols.Note{Kind: Alerted, Term: uint64(w.Shard) + 1, Slot: uint64(w.Running.Milliseconds()), Text: problem})
}

// JobTarget is a node that models the external system on which scheduled jobs take effect. It tells
// the invariant checkers when a job is due and when the job takes effect, so that they can detect
// missed and repeated executions. The node remembers earlier executions only in memory. If it is
// configured to need that memory, for example to ignore duplicates, it halts after a crash.
type JobTarget struct {
	// Interval is the job's schedule.
	Interval FixedInterval
	// Idempotent is true if repeating a successful run has no effect.
	Idempotent bool
	// FailEvery, if not 0, makes the first attempt fail for every FailEvery-th due time of the job.
	FailEvery uint64
	// Shards is the number of shards of the job.
	Shards int
	// Instant is the latest time at which the job was due.
	Instant time.Duration
	// Attempts holds every run that was attempted, and whether it succeeded.
	Attempts map[RunRequest]bool
	// Halted is true if the target has lost Attempts in a crash and has stopped.
	Halted bool
}

// timerDue fires each time that a cron-like job is scheduled to run. It belongs to the node that
// stands for the external system on which the job acts.
var timerDue = protocols.Timer{Name: "due"}

// Step handles one event at the node that simulates the system on which a scheduled job acts. The
// node tells the checkers whenever the job becomes due. It also executes and answers the workers'
// requests to run the job, and can be configured to fail some of them.
func (t *JobTarget) Step(now time.Duration, event protocols.Event, out *protocols.Effects) {
	if e, boots := event.(protocols.Recovered); boots && (t.Idempotent || t.FailEvery != 0) {
		t.Halted = !e.Disk.IsEmpty()
		if t.Halted {
			out.Note(protocols.Note{Kind: protocols.Halted, Text: "the job target models an external system and cannot survive a crash"})
		}
		out.Persist(1, protocols.SetMeta{Meta: IncarnationRecord{1}})
	}
	if t.Halted {
		return
	}
	switch e := event.(type) {
	case protocols.Recovered, protocols.TimerFired:
		next := t.Interval.Next(now)
		if due := next - time.Duration(t.Interval); due > t.Instant {
			t.Instant = due
			for shard := range t.Shards {
				out.Note(protocols.Note{Kind: protocols.JobDue, Text: shardName(shard), Slot: uint64(due.Milliseconds())})
			}
		}
		next = t.Interval.Next(max(now, t.Instant)) - now
		out.SetTimer(timerDue, next, next)
	case protocols.Received:
		do, ok := e.Message.(RunRequest)
		if !ok {
			return
		}
		done, tried := t.Attempts[do]
		failure := ""
		if !tried && t.FailEvery != 0 && uint64(do.Instant/time.Duration(t.Interval))%t.FailEvery == 0 {
			failure = "the job failed"
		} else if !t.Idempotent || !done {
			out.Note(protocols.Note{Kind: protocols.JobDone, Text: shardName(do.Shard), Slot: uint64(do.Instant.Milliseconds())})
		}
		put(&t.Attempts, do, failure == "")
		out.Send(e.From, RunResult{do, failure})
	}
}

// scheduleParameters are the settings for a job's interval and its number of shards. Both the
// workers and the external system that executes the job read them.
var scheduleParameters = []protocols.Parameter{
	{Name: "every", Default: "5", Help: "ticks between two instants at which a job is due"},
	{Name: "shards", Default: "1", Help: "parts of the job, which different workers can run"},
}

// jobRecipe defines the kind of simulated node that scenarios call "job". Such a node is a worker
// that runs a scheduled job, alone or in turn with other workers.
func jobRecipe() Recipe {
	parameters := append(slices.Clone(scheduleParameters), []protocols.Parameter{
		{Name: "schedule", Default: "shared", Choices: []string{"shared", "alone"}, Help: "whether a row in the service decides who runs the job, or each worker runs it on its own, as with crontab"},
		{Name: "takes", Default: "1", Help: "ticks that the job takes"},
		{Name: "job_timeout", Default: "10", Help: "ticks of silence after which another worker runs the job"},
		{Name: "late", Default: "0", Help: "ticks after its due time when a job that has not taken effect raises an alert, 0: never"},
		{Name: "timeout_clock", Default: "own", Choices: []string{"own", "worker"}, Help: "whether a worker measures job_timeout on its own clock alone, or from the timestamp that the running worker wrote"},
	}...)
	return Recipe{
		Name: "job", Summary: "runs a job whenever it is due, alone or in turn with others", Parameters: parameters,
		SummaryFields: []string{"runs the job of=Running"},
		Types: protocols.Types{
			"recipes.Worker":        (*Worker)(nil),
			"recipes.FixedInterval": FixedInterval(0),
			"recipes.RunRequest":    RunRequest{},
			"recipes.RunResult":     RunResult{},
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
				p.Err = errors.New("a job needs a node on which it takes effect: add `outside` to the applications")
			}
			return w
		},
	}
}

// jobTargetRecipe returns the definition of the application "outside", which models the external
// system on which scheduled jobs take effect.
func jobTargetRecipe() Recipe {
	parameters := append(slices.Clone(scheduleParameters), []protocols.Parameter{
		{Name: "once", Default: "off", Choices: []string{"on", "off"}, Help: "whether each scheduled run takes effect only once, however often it is repeated"},
		{Name: "fails", Default: "0", Help: "the first attempt fails at every n-th scheduled time, 0: never"},
	}...)
	return Recipe{
		Name: "outside", Summary: "is the external system on which jobs take effect", Parameters: parameters,
		SummaryFields: []string{"last due=Instant"},
		Types:         protocols.Types{"recipes.JobTarget": (*JobTarget)(nil)}, Notes: []protocols.NoteKind{protocols.JobDue, protocols.JobDone},
		New: func(p *Environment) protocols.Node {
			return &JobTarget{Interval: FixedInterval(p.Ticks("every", 1)), Shards: int(p.Between("shards", 1, 100)), Idempotent: p.Parameters["once"] == "on", FailEvery: p.Number("fails", 0)}
		},
	}
}
