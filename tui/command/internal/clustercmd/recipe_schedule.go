package clustercmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/robfig/cron/v3"
	"github.com/spf13/cobra"

	"quorumlab/network/server/zkclient"
	"quorumlab/protocols"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/recipes"
	"quorumlab/protocols/zookeeper"
	"quorumlab/tui/command/internal/cli"
)

// cronSchedule adapts a crontab schedule to recipes.Schedule, whose times are durations since the
// Unix epoch.
type cronSchedule struct{ cron.Schedule }

// Next returns the first time later than t at which the job is due. Both times are durations since
// the Unix epoch.
func (c cronSchedule) Next(t time.Duration) time.Duration {
	return time.Duration(c.Schedule.Next(time.Unix(0, int64(t))).UnixNano())
}

// parseSchedule parses the value of --at as a crontab schedule, and rejects a schedule that is
// never due.
func parseSchedule(at string) (cron.Schedule, error) {
	if at == "" {
		return nil, errors.New("give the times at which the job is due")
	}
	if zone, _, found := strings.Cut(at, " "); !found && strings.Contains(zone, "=") {
		return nil, errors.New("it has a time zone, but no times") // The cron library would panic.
	}
	times, err := cron.ParseStandard(at)
	if err == nil && times.Next(time.Now()).IsZero() {
		err = errors.New("there is no such date")
	}
	return times, err
}

// wallClock returns the time since the Unix epoch.
func wallClock() time.Duration { return time.Duration(time.Now().UnixNano()) }

// formatWallClock formats a duration since the Unix epoch as a local date and time.
func formatWallClock(t time.Duration) string { return time.Unix(0, int64(t)).Format(time.DateTime) }

// newRecipeSchedule returns the command `recipe schedule`, which runs a program on a crontab
// schedule, on one machine of many.
func newRecipeSchedule(a *app, flags *recipeFlags) *cobra.Command {
	var at, alert string
	var late time.Duration
	cmd := &cobra.Command{
		Use: "schedule --name NAME --at TIMES -- COMMAND [ARGUMENT]...", Short: "Run a command on a schedule, on one machine of many",
		Long: "Schedule does what crontab does, on any number of machines: the first to claim a run runs the\n" +
			"command. If that machine is silent for --session, another one runs it again, so the command must\n" +
			"tolerate repetition; QUORUMLAB_DUE has the scheduled time. A single run makes up for all that were\n" +
			"missed while no machine was available. The cluster keeps the last runs. `recipe history` shows them;\n" +
			"`recipe pause`, `resume` and `trigger` have all machines wait, continue, or run the job once more.\n" +
			"If a run fails or is late, one machine reports it, and runs --alert. TIMES are crontab's five\n" +
			"fields, in the machine's time zone, or @daily, @hourly, \"@every 90s\".",
		Example: "  quorumlab recipe schedule --name backup --at '30 3 * * *' --late 1h --alert 'mail -s \"$QUORUMLAB_ALERT\" me' -- ./backup",
		RunE: func(cmd *cobra.Command, args []string) error {
			times, err := parseSchedule(at)
			if err != nil {
				return cli.UsageError("for example --at '30 3 * * *', or --at '@every 90s'", "--at %q: %v", at, err)
			}
			if late < 0 {
				return cli.UsageError("", "--late %v: it cannot be negative", late)
			}
			worker := &recipes.Worker{
				Shards: []recipes.Shard{{Key: flags.name}}, Schedule: cronSchedule{times}, SkipMissed: true, AlertAfter: late, Tick: min(time.Second, flags.session/10), TTL: flags.session,
			}
			return a.runWorker(cmd.Context(), flags, worker, alert, args)
		},
	}
	flags.addNameFlags(cmd, "job")
	cmd.Flags().StringVar(&at, "at", "", "when to run it: `times` as in a crontab")
	cmd.Flags().DurationVar(&late, "late", 0, "how long after its scheduled time a run that has not ended is late (default: never)")
	cmd.Flags().StringVar(&alert, "alert", "", "a `command` for the shell, run when a run fails or is late")
	return cmd
}

// runWorker makes this process one of the workers that compete to run a scheduled job, until ctx is
// canceled. Each time it wins a run, it executes the program in args. alertCommand, if not "", is a
// shell command to execute when a run fails or is late.
func (a *app) runWorker(ctx context.Context, flags *recipeFlags, worker *recipes.Worker, alertCommand string, args []string) error {
	ctx, end := untilHangup(ctx)
	defer end()
	servers, session, err := flags.newSession(ctx)
	if err != nil {
		return err
	}
	now := wallClock()
	if _, err := flags.updateJobRow(ctx, flags.name, func(row *recipes.Row) bool { // This creates the job, so that it can be paused or triggered.
		row.Instant = cmp.Or(row.Instant, now)
		return true
	}); err != nil {
		return err
	}
	host, _ := os.Hostname()
	client := &zookeeper.Client{Session: session}
	worker.Name = fmt.Sprint(host, ":", os.Getpid())
	worker.Client = recipes.ServiceClient{ZooKeeper: client, Timeout: flags.session}
	app := zkclient.NewApplication(worker, servers)
	app.Clock = wallClock
	var alerts sync.WaitGroup
	defer alerts.Wait()
	app.OnNote = func(note protocols.Note) {
		if note.Kind != recipes.Alerted {
			return
		}
		text := fmt.Sprintf("%s of %s: %s", flags.name, formatWallClock(time.Duration(note.Slot)*time.Millisecond), note.Text)
		a.Hint("%s", text)
		if alertCommand != "" {
			alerts.Go(func() {
				_ = a.runCommand(ctx, []string{"sh", "-c", alertCommand}, time.Second, nil, "QUORUMLAB_ALERT="+text)
			})
		}
	}
	waitMessage := func() string {
		return fmt.Sprintf("%s is due at %s", flags.name, formatWallClock(worker.Schedule.Next(wallClock())))
	}
	for turn, due := range a.turns(ctx, app, &client.Session, waitMessage, func() uint64 { return uint64(worker.Running) }) {
		instant := time.Duration(due)
		err := a.runCommand(turn, args, flags.session/4, nil, "QUORUMLAB_DUE="+time.Unix(0, int64(instant)).Format(time.RFC3339))
		if turn.Err() != nil { // Another machine repeats the run.
			continue
		}
		done := recipes.RunResult{Request: recipes.RunRequest{Instant: instant}}
		if code := cli.ExitCode(err); code != 0 {
			done.Failure = fmt.Sprint("it failed with code ", code)
		}
		app.Do(func(now time.Duration, out *protocols.Effects) {
			worker.Step(now, protocols.Received{Message: done}, out)
		})
	}
	return ctx.Err()
}

// updateJobRow reads the record of the named scheduled job from the cluster, calls modify on it,
// and returns the final record. The record is zero for a new job. If modify returns true, the
// record is written back by compare-and-set, and everything is retried after a conflict.
func (f *recipeFlags) updateJobRow(ctx context.Context, name string, modify func(*recipes.Row) bool) (row recipes.Row, err error) {
	key, err := parseKey(name)
	if err != nil {
		return row, err
	}
	for {
		old, err := execute[kv.Result](ctx, &f.kvFlags, kv.Command{Op: kv.Get, Key: key})
		if err != nil {
			return row, err
		}
		if row, err = recipes.ParseRow(old.Value); err != nil {
			return row, cli.UsageError("", "/%s is not a job: %q", key, old.Value)
		}
		if !modify(&row) {
			return row, nil
		}
		cas := kv.Command{Op: kv.CAS, Key: key, Expect: old.Value, Absent: !old.Found, Value: row.Text()}
		if done, err := execute[kv.Result](ctx, &f.kvFlags, cas); err != nil || done.Swapped {
			return row, err
		}
	}
}

// updateExistingJob reads the record of the named scheduled job from the cluster, calls modify on
// it, and returns the final record. If modify returns true, the record is written back by
// compare-and-set. It is a usage error if the job does not exist.
func (f *recipeFlags) updateExistingJob(ctx context.Context, name string, modify func(*recipes.Row) bool) (recipes.Row, error) {
	row, err := f.updateJobRow(ctx, name, func(row *recipes.Row) bool { return row.Instant != 0 && modify(row) })
	if err == nil && row.Instant == 0 {
		err = cli.UsageError("create it with `quorumlab recipe schedule`", "there is no job %s", name)
	}
	return row, err
}

// newJobCommand returns the command `recipe pause`, `recipe resume` or `recipe trigger`, each of
// which changes the record of a scheduled job in the cluster.
func newJobCommand(flags *recipeFlags, command, short string) *cobra.Command {
	return &cobra.Command{
		Use: command + " NAME", Short: short, Args: cli.OneArg("a job"),
		RunE: func(cmd *cobra.Command, args []string) error {
			_, err := flags.updateExistingJob(cmd.Context(), args[0], func(row *recipes.Row) bool { return row.ApplyCommand(command) })
			return err
		},
	}
}

// jobHistory is the JSON that `recipe history` prints: the current state and the last runs of a
// scheduled job.
type jobHistory struct {
	Schema int  `json:"schema"`
	Paused bool `json:"paused"`
	// Worker is the worker that is running the job now, or "".
	Worker string   `json:"worker"`
	Runs   []jobRun `json:"runs"`
}

// jobRun is one finished run of a scheduled job, in the JSON that `recipe history` prints.
type jobRun struct {
	Due     time.Time `json:"due"`
	Ended   time.Time `json:"ended"`
	Worker  string    `json:"worker"`
	Failure string    `json:"failure,omitempty"`
}

// newRecipeHistory returns the command `recipe history`, which shows the last runs of a scheduled
// job.
func newRecipeHistory(a *app, flags *recipeFlags) *cobra.Command {
	var within time.Duration
	cmd := &cobra.Command{
		Use: "history NAME", Short: "Show the last runs of a job", Args: cli.OneArg("a job"),
		Long: "History shows for which time each run of a job was due, when it ended, where it ran, and its result.\n" +
			"The exit code is 1 if the last run failed, or if none has succeeded --within some time: so\n" +
			"monitoring notices even if all machines are gone.",
		Example: "  quorumlab recipe history backup --within 25h",
		RunE: func(cmd *cobra.Command, args []string) error {
			row, err := flags.updateExistingJob(cmd.Context(), args[0], func(*recipes.Row) bool { return false })
			if err != nil {
				return err
			}
			h, recent, failed := jobHistory{Schema: 1, Paused: row.Paused, Worker: row.Worker, Runs: []jobRun{}}, within == 0, false
			for _, run := range row.Runs {
				h.Runs = append(h.Runs, jobRun{time.Unix(0, int64(run.Instant)), time.Unix(0, int64(run.EndedAt)), run.Worker, run.Failure})
				failed = run.Failure != ""
				recent = recent || !failed && wallClock()-run.EndedAt <= within
			}
			a.PrintResult(h, func() {
				for _, run := range h.Runs {
					fmt.Fprintf(a.Out, "%s  ended %s  %s  %s\n", run.Due.Format(time.DateTime), run.Ended.Format(time.DateTime), run.Worker, cmp.Or(run.Failure, "done"))
				}
				if h.Worker != "" {
					fmt.Fprintf(a.Out, "%s  %s is running it\n", formatWallClock(row.Running), h.Worker)
				}
				if h.Paused {
					fmt.Fprintln(a.Out, "paused")
				}
			})
			return cli.ViolatedUnless(recent && !failed)
		},
	}
	cmd.Flags().DurationVar(&within, "within", 0, "how old the last success may be (default: any age)")
	return a.WithJSONFlag(cmd)
}
