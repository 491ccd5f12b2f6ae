package zkrecipe

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"sync"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/recipes"
	"quorumlab/protocols/zookeeper"
)

// wallClock returns the time since the Unix epoch.
func wallClock() time.Duration { return time.Duration(time.Now().UnixNano()) }

// formatWallClock formats a duration since the Unix epoch as a local date and time.
func formatWallClock(t time.Duration) string { return time.Unix(0, int64(t)).Format(time.DateTime) }

// A Job is a program that runs on a schedule, each time on one machine of many.
type Job struct {
	// Name is the key under which the cluster keeps the job's record.
	Name string
	// Schedule says when the job is due.
	Schedule recipes.Schedule
	// LateAfter is how long after its scheduled time a run that has not ended causes an alert, or 0
	// for never.
	LateAfter time.Duration
	// Program is what each run executes. It gets the scheduled time in QUORUMLAB_DUE.
	Program Program
	// AlertCommand, if not "", is a shell command to execute when a run fails or is late. It gets
	// the text of the alert in QUORUMLAB_ALERT.
	AlertCommand string
}

// RunWorker makes this process one of the workers that compete to execute a cron-like job whenever
// it is due. It does so until ctx is canceled. It first creates the job's record in `store`, so
// that an operator can pause the job or trigger it by hand.
func (c Client) RunWorker(ctx context.Context, store Store, job Job) error {
	now := wallClock()
	if _, err := store.updateRow(ctx, job.Name, func(row *recipes.Row) bool {
		row.Instant = cmp.Or(row.Instant, now)
		return true
	}); err != nil {
		return err
	}
	host, _ := os.Hostname()
	client := &zookeeper.Client{Session: c.newSession()}
	worker := &recipes.Worker{
		Name: fmt.Sprint(host, ":", os.Getpid()), Client: recipes.ServiceClient{ZooKeeper: client, Timeout: c.SessionTimeout},
		Shards: []recipes.Shard{{Key: job.Name}}, Schedule: job.Schedule, SkipMissed: true, AlertAfter: job.LateAfter,
		Tick: min(time.Second, c.SessionTimeout/10), TTL: c.SessionTimeout,
	}
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	app := c.newApplication(worker, &client.Session, fail)
	app.Clock = wallClock
	var alerts sync.WaitGroup
	defer alerts.Wait()
	app.OnNote = func(note protocols.Note) {
		if note.Kind != recipes.Alerted {
			return
		}
		text := fmt.Sprintf("%s of %s: %s", job.Name, formatWallClock(time.Duration(note.Slot)*time.Millisecond), note.Text)
		c.Logf("%s", text)
		if job.AlertCommand != "" {
			alert := job.Program
			alert.Args = []string{"sh", "-c", job.AlertCommand}
			alerts.Go(func() { _, _ = alert.Run(ctx, time.Second, "QUORUMLAB_ALERT="+text) })
		}
	}
	waitMessage := func() string {
		return fmt.Sprintf("%s is due at %s", job.Name, formatWallClock(worker.Schedule.Next(wallClock())))
	}
	for turn, due := range c.turns(ctx, app, &client.Session, waitMessage, func() uint64 { return uint64(worker.Running) }) {
		instant := time.Duration(due)
		code, err := job.Program.Run(turn, c.SessionTimeout/4, "QUORUMLAB_DUE="+time.Unix(0, int64(instant)).Format(time.RFC3339))
		if turn.Err() != nil { // Another machine repeats the run.
			continue
		}
		done := recipes.RunResult{Request: recipes.RunRequest{Instant: instant}}
		if err != nil {
			done.Failure = err.Error()
		} else if code != 0 {
			done.Failure = fmt.Sprint("it failed with code ", code)
		}
		app.Do(func(now time.Duration, out *protocols.Effects) {
			worker.Step(now, protocols.Received{Message: done}, out)
		})
	}
	return rejectionOrErr(ctx)
}

// A Store executes one key-value command on the cluster that keeps the records of jobs.
type Store func(context.Context, kv.Command) (kv.Result, error)

// ErrNoJob means that the cluster has no record of a job.
var ErrNoJob = errors.New("there is no job")

// UpdateJob reads the record of the named job, calls modify on it, and returns the final record. If
// modify returns true, the record is written back. The error matches ErrNoJob if no worker has ever
// been started for the job.
func (s Store) UpdateJob(ctx context.Context, name string, modify func(*recipes.Row) bool) (recipes.Row, error) {
	row, err := s.updateRow(ctx, name, func(row *recipes.Row) bool { return row.Instant != 0 && modify(row) })
	if err == nil && row.Instant == 0 {
		err = fmt.Errorf("%w %s", ErrNoJob, name)
	}
	return row, err
}

// updateRow reads the record of the job with the given key, calls modify on it, and returns the
// final record. The record is zero for a new job. If modify returns true, the record is written
// back by compare-and-set, and everything is retried after a conflict.
func (s Store) updateRow(ctx context.Context, key string, modify func(*recipes.Row) bool) (row recipes.Row, err error) {
	for {
		old, err := s(ctx, kv.Command{Op: kv.Get, Key: key})
		if err != nil {
			return row, err
		}
		if row, err = recipes.ParseRow(old.Value); err != nil {
			return row, fmt.Errorf("/%s is not a job: %q", key, old.Value)
		}
		if !modify(&row) {
			return row, nil
		}
		cas := kv.Command{Op: kv.CAS, Key: key, Expect: old.Value, Absent: !old.Found, Value: row.Text()}
		if done, err := s(ctx, cas); err != nil || done.Swapped {
			return row, err
		}
	}
}
