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
	Caller Caller
	// Name is what rows call it. Outside is where the job has its effect.
	Name    string
	Outside protocols.NodeID
	// Shards are the parts of the job, each with a row of its own: whoever is free takes the next.
	Shards []Shard
	// Times says when the job is due, Work is how long a part takes, Tick the time between two polls. After
	// TTL without a heartbeat another worker takes over; a worker that cannot send one stops before that.
	Times           Times
	Work, Tick, TTL time.Duration
	// Late is how long after its due time a part may take effect without an alarm; 0: no limit.
	Late time.Duration
	// Alone: it communicates with nobody (crontab). Latest: of several missed instants it makes up only the last.
	Alone, Latest bool
	// Clocks: it judges whether another worker is still working by the time that worker wrote into the row.
	Clocks bool

	// Booted is when it started: without a row, it knows nothing of what was due earlier.
	Booted time.Duration
	// Shard is the one it is checking or running, Doing the instant it is running it for, 0 for none.
	Shard int
	Doing time.Duration
	// Over: the row must say that the run has ended. Lapsed: its last heartbeat is too old. Told: there was an alert.
	Over, Lapsed, Told bool
	Failure            string
	// Orders are the operators' orders; Obeys says that it is carrying out the first.
	Orders []protocols.Requested
	Obeys  bool
}

// Times tells when a job is due.
type Times interface {
	// Next returns the first instant after an arbitrary time.
	Next(after time.Duration) time.Duration
}

// Every is the time between two instants.
type Every time.Duration

// Next implements Times.
func (e Every) Next(after time.Duration) time.Duration {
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
	Worker string        `json:"worker,omitempty"`
	Doing  time.Duration `json:"doing,omitempty"`
	Since  time.Duration `json:"since"`
	// Paused: it is not run when due. Again is an instant for which it is to be rerun.
	Paused bool          `json:"paused,omitempty"`
	Again  time.Duration `json:"again,omitempty"`
	// Runs are the last ones, in their order.
	Runs []Run `json:"runs,omitempty"`
}

// Run is what became of a shard at an instant.
type Run struct {
	Instant time.Duration `json:"instant"`
	Ended   time.Duration `json:"ended"`
	Worker  string        `json:"worker"`
	Failure string        `json:"failure,omitempty"`
}

const runsKept = 20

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

// Obey applies an operator's order to pause, resume or trigger the job. A trigger reruns it for the
// last instant at which it failed and has not been done since, or else for the last instant.
func (r *Row) Obey(order string) (known bool) {
	switch order {
	case "pause", "resume":
		r.Paused = order == "pause"
	case "trigger":
		r.Again = r.Instant
		for i, run := range r.Runs {
			done := func(later Run) bool { return later.Instant == run.Instant && later.Failure == "" }
			if run.Failure != "" && !slices.ContainsFunc(r.Runs[i:], done) {
				r.Again = run.Instant
			}
		}
	default:
		return false
	}
	return true
}

// ended records that no worker is running it.
func (r *Row) ended(now time.Duration, failure string) {
	r.Runs = append(r.Runs, Run{r.Doing, now, r.Worker, failure})
	r.Runs, r.Worker = r.Runs[max(len(r.Runs)-runsKept, 0):], ""
}

// Do makes the job take effect for an instant, and Done reports the outcome.
type (
	Do struct {
		Shard   int
		Instant time.Duration
	}
	Done struct {
		Do      Do
		Failure string
	}
)

const (
	// Alerted notes an alarm about part Term of a job; Slot gives the instant, as in Due, and Text says what is wrong.
	Alerted protocols.NoteKind = "alerted"
	// Operated notes that an operator's order about a part is in force. Text has its last runs.
	Operated protocols.NoteKind = "operated"
)

// shardName is what a shard is called, in the service and in notes.
func shardName(shard int) string { return fmt.Sprint("job ", shard+1) }

var timerDone = protocols.Timer{Name: "done"}

// Step implements protocols.Node.
func (w *Worker) Step(now time.Duration, event protocols.Event, out *protocols.Effects) {
	if result, ready := w.Caller.Step(now, event, out); ready {
		if result != nil {
			w.learn(result.(kv.Result), out)
		} else {
			w.Booted = now
			out.SetTimer(timerLook, w.Tick, w.Tick)
		}
	}
	switch e := event.(type) {
	case protocols.Requested:
		w.Orders = append(w.Orders, e)
	case protocols.Received:
		if done, ok := e.Message.(Done); ok && !w.Over && done.Do == (Do{w.Shard, w.Doing}) {
			w.Over, w.Failure = true, done.Failure
			out.CancelTimer(timerDone)
			w.next(now, out)
		}
	case protocols.TimerFired:
		switch e.Timer.Name {
		case timerStale.Name:
			w.Shards[e.Timer.Key].Stale = true
		case timerLapse.Name:
			if w.Lapsed = true; !w.Over {
				w.stop(out)
			}
		case timerDone.Name:
			out.Send(w.Outside, Do{w.Shard, w.Doing})
			out.SetTimer(timerDone, w.Tick, w.Tick)
		case timerLook.Name:
			out.SetTimer(timerLook, w.Tick, w.Tick)
			w.next(now, out)
		}
	}
}

// next takes the next action, unless an answer is pending: it reports that it has finished or is still
// working, obeys an operator, or takes a shard that is due or that another worker seems to have abandoned.
func (w *Worker) next(now time.Duration, out *protocols.Effects) {
	if w.Doing != 0 && w.Late != 0 && now-w.Doing > w.Late && !w.Told {
		w.Told = true
		w.alert("it is late", out)
	}
	if !w.Caller.Free() {
		return
	}
	if w.Doing == 0 {
		w.Shard = (w.Shard + 1) % len(w.Shards)
	}
	s := &w.Shards[w.Shard]
	row, stale, due := s.Row, s.Stale, w.due(s.Row.Instant, now)
	if w.Clocks {
		stale = now-row.Since >= w.TTL
	}
	switch {
	case w.Alone && w.Over:
		w.stop(out)
		return
	case w.Alone && w.Doing == 0 && due != 0:
		s.Row.Instant = due
		w.start(due, out)
		return
	case w.Alone, w.Doing != 0 && !w.Over && now-row.Since < w.TTL/4:
		return
	case w.Over:
		row.ended(now, w.Failure)
	case w.Doing != 0:
	case len(w.Orders) > 0:
		w.obey(out)
		return
	case row.Worker != "" && stale:
		row.ended(now, "not heard of any more")
		row.Worker = w.Name
	case row.Worker == "" && row.Again != 0:
		row.Worker, row.Doing, row.Again = w.Name, row.Again, 0
	case row.Worker == "" && due != 0 && !row.Paused:
		row.Worker, row.Doing, row.Instant = w.Name, due, due
	default:
		w.Caller.Ask(kv.Command{Op: kv.Get, Key: s.Key}, out)
		return
	}
	row.Since = now
	w.replace(row, out)
}

// due returns the instant for which a shard is to be done now, 0 for none.
func (w *Worker) due(last, now time.Duration) (due time.Duration) {
	for next := w.Times.Next(cmp.Or(last, w.Booted)); next <= now && (due == 0 || w.Latest); next = w.Times.Next(next) {
		due = next
	}
	return due
}

// obey carries out an order that an operator writes to the key of a shard.
func (w *Worker) obey(out *protocols.Effects) {
	o := w.Orders[0]
	command, _ := o.Command.(kv.Command)
	at := slices.IndexFunc(w.Shards, func(s Shard) bool { return s.Key == command.Key })
	if w.Shard = max(at, 0); at >= 0 && command.Op == kv.Put {
		if row := w.Shards[at].Row; row.Obey(command.Value) {
			w.Obeys = true
			w.replace(row, out)
			return
		}
	}
	w.Orders = w.Orders[1:]
	out.Refuse(o.Client, o.Request, protocols.Unsupported)
}

// replace asks to replace the row that it knows. The others start counting when they see
// the change, so a worker that counts from now knows in time that it has lost the job.
func (w *Worker) replace(row Row, out *protocols.Effects) {
	w.Lapsed = false
	out.SetTimer(timerLapse, w.TTL/2, w.TTL/2)
	s := &w.Shards[w.Shard]
	w.Caller.Ask(kv.Command{Op: kv.CAS, Key: s.Key, Expect: s.Text, Absent: s.Text == "", Value: row.Text()}, out)
}

// learn processes the service's answer. The worker that has put its name into the row runs the job.
func (w *Worker) learn(r kv.Result, out *protocols.Effects) {
	s, asked, text := &w.Shards[w.Shard], w.Caller.Command.(kv.Command), r.Value
	if r.Swapped {
		text = asked.Value
	}
	won, again := asked.Op == kv.CAS && text == asked.Value, s.Row.Again
	if text != s.Text {
		row, _ := ParseRow(text)
		*s = Shard{Key: s.Key, Text: text, Row: row}
		out.SetTimer(protocols.Timer{Name: timerStale.Name, Key: uint64(w.Shard)}, w.TTL, w.TTL)
	}
	switch mine := s.Row.Worker == w.Name; {
	case w.Obeys:
		if w.Obeys = false; won {
			out.Note(protocols.Note{Kind: Operated, Term: uint64(w.Shard) + 1, Text: s.Row.story()})
			out.Reply(w.Orders[0].Client, w.Orders[0].Request, kv.Result{})
			w.Orders = w.Orders[1:]
		}
	case mine && won && w.Doing == 0 && !w.Lapsed:
		w.start(s.Row.Doing, out)
		w.Told = again != 0 // the operator who triggered it needs no alert
	case !mine && w.Doing != 0:
		if won && w.Failure != "" {
			w.alert(w.Failure, out)
		}
		w.stop(out)
	}
}

// story describes the outcomes of the last few runs.
func (r *Row) story() string {
	var runs []string
	for _, run := range r.Runs[max(len(r.Runs)-5, 0):] {
		runs = append(runs, fmt.Sprint(run.Instant, " ", cmp.Or(run.Failure, "done")))
	}
	return strings.Join(runs, ", ")
}

func (w *Worker) start(instant time.Duration, out *protocols.Effects) {
	w.Doing, w.Told = instant, false
	out.SetTimer(timerDone, w.Work, w.Work)
}

// stop makes it idle. A crash between the job's effect and the row update makes the job run again.
func (w *Worker) stop(out *protocols.Effects) {
	w.Doing, w.Over, w.Failure = 0, false, ""
	out.CancelTimer(timerDone)
	out.CancelTimer(timerLapse)
}

func (w *Worker) alert(wrong string, out *protocols.Effects) {
	out.Note(protocols.Note{Kind: Alerted, Term: uint64(w.Shard) + 1, Slot: uint64(w.Doing.Milliseconds()), Text: wrong})
}

// Outside is where jobs take effect, and somebody waits for them: it knows when they are due.
// It stands for the world: if it must remember attempts, it halts after a crash.
type Outside struct {
	Every Every
	// Once: it does nothing for an instant that it has already handled.
	Once bool
	// Fails: the first attempt fails at one in this many instants; 0: never.
	Fails   uint64
	Shards  int
	Instant time.Duration // the last that was due
	Did     map[Do]bool   // what was attempted, and whether it took effect
	Halted  bool
}

var timerDue = protocols.Timer{Name: "due"}

// Step implements protocols.Node.
func (o *Outside) Step(now time.Duration, event protocols.Event, out *protocols.Effects) {
	if e, boots := event.(protocols.Recovered); boots && (o.Once || o.Fails != 0) {
		if o.Halted = !e.Disk.IsEmpty(); o.Halted {
			out.Note(protocols.Note{Kind: protocols.Halted, Text: "it stands for the world outside, and cannot survive a crash"})
		}
		out.Persist(1, protocols.SetMeta{Meta: Lives{1}})
	}
	if o.Halted {
		return
	}
	switch e := event.(type) {
	case protocols.Recovered, protocols.TimerFired:
		next := o.Every.Next(now)
		if due := next - time.Duration(o.Every); due > o.Instant {
			o.Instant = due
			for shard := range o.Shards {
				out.Note(protocols.Note{Kind: notes.JobDue, Text: shardName(shard), Slot: uint64(due.Milliseconds())})
			}
		}
		next = o.Every.Next(max(now, o.Instant)) - now
		out.SetTimer(timerDue, next, next)
	case protocols.Received:
		do, ok := e.Message.(Do)
		if !ok {
			return
		}
		done, tried := o.Did[do]
		failure := ""
		if !tried && o.Fails != 0 && uint64(do.Instant/time.Duration(o.Every))%o.Fails == 0 {
			failure = "it failed"
		} else if !o.Once || !done {
			out.Note(protocols.Note{Kind: notes.JobDone, Text: shardName(do.Shard), Slot: uint64(do.Instant.Milliseconds())})
		}
		put(&o.Did, do, failure == "")
		out.Send(e.From, Done{do, failure})
	}
}

// schedule are the parameters that workers and the world share.
var schedule = []protocols.Parameter{
	{Name: "every", Default: "5", Help: "ticks between two instants at which a job is due"},
	{Name: "shards", Default: "1", Help: "parts of the job, which different workers can run"},
}

// job describes the recipe of a worker.
func job() Recipe {
	parameters := append(slices.Clone(schedule), []protocols.Parameter{
		{Name: "schedule", Default: "shared", Choices: []string{"shared", "alone"}, Help: "whether a row in the service decides who runs the job, or each worker runs it on its own, as with crontab"},
		{Name: "takes", Default: "1", Help: "ticks that the job takes"},
		{Name: "patience", Default: "10", Help: "ticks of silence after which another worker runs the job"},
		{Name: "late", Default: "0", Help: "ticks after its due time when a job that has not taken effect raises an alert, 0: never"},
		{Name: "judged", Default: "seen", Choices: []string{"seen", "clocks"}, Help: "whether that time is measured by the observer's own clock, or as the difference between its clock and the worker's"},
	}...)
	return Recipe{
		Name: "job", Summary: "runs a job whenever it is due, alone or in turn with others", Parameters: parameters,
		Glance: []string{"runs the job of=Doing"},
		Types: protocols.Types{
			"recipes.Worker": (*Worker)(nil),
			"recipes.Every":  Every(0),
			"recipes.Do":     Do{},
			"recipes.Done":   Done{},
		}, Invariants: protocols.StandardInvariants("job"), Notes: []protocols.NoteKind{Alerted, Operated},
		New: func(p *Place) protocols.Node {
			w := &Worker{
				Caller: p.caller(), Name: fmt.Sprint(uint64(p.Self)), Outside: p.one("outside"), Shards: make([]Shard, p.Between("shards", 1, 100)),
				Times: Every(p.Ticks("every", 1)), Work: p.Ticks("takes", 1), Tick: p.Tick, TTL: p.Ticks("patience", 1), Late: p.Ticks("late", 0),
				Alone: p.Parameters["schedule"] == "alone", Clocks: p.Parameters["judged"] == "clocks",
			}
			for i := range w.Shards {
				w.Shards[i].Key = shardName(i)
			}
			if w.Outside == 0 {
				p.Err = errors.New("a job needs an application `outside`, where it takes effect")
			}
			return w
		},
	}
}

// outside describes the recipe of the world.
func outside() Recipe {
	parameters := append(slices.Clone(schedule), []protocols.Parameter{
		{Name: "once", Default: "off", Choices: []string{"on", "off"}, Help: "whether each scheduled run takes effect only once, however often it is repeated"},
		{Name: "fails", Default: "0", Help: "the first attempt fails at every n-th scheduled time, 0: never"},
	}...)
	return Recipe{
		Name: "outside", Summary: "is where jobs take effect", Parameters: parameters,
		Glance: []string{"last due=Instant"},
		Types:  protocols.Types{"recipes.Outside": (*Outside)(nil)}, Notes: []protocols.NoteKind{notes.JobDue, notes.JobDone},
		New: func(p *Place) protocols.Node {
			return &Outside{Every: Every(p.Ticks("every", 1)), Shards: int(p.Between("shards", 1, 100)), Once: p.Parameters["once"] == "on", Fails: p.Number("fails", 0)}
		},
	}
}
