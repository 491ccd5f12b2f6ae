package clustercmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"quorumlab/network/server/zkrecipe"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/recipes"
	"quorumlab/tui/command/internal/cli"
	"quorumlab/tui/command/internal/servercmd"
)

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
			"fields, in the machine's time zone, or @daily, @hourly, \"@every 90s\". As with cron, a job with a\n" +
			"fixed hour and minute runs once when the clocks change: just after a jump over its time, and not\n" +
			"again in a repeated hour. One whose minute or hour begins with * follows the new time.",
		Example: "  quorumlab recipe schedule --name backup --at '30 3 * * *' --late 1h --alert 'mail -s \"$QUORUMLAB_ALERT\" me' -- ./backup",
		RunE: func(cmd *cobra.Command, args []string) error {
			times, err := zkrecipe.ParseSchedule(at)
			if err != nil {
				return cli.UsageError("for example --at '30 3 * * *', or --at '@every 90s'", "--at %q: %v", at, err)
			}
			if late < 0 {
				return cli.UsageError("", "--late %v: it cannot be negative", late)
			}
			job := zkrecipe.Job{Schedule: times, LateAfter: late, Program: a.program(args, nil), AlertCommand: alert}
			return flags.withClient(cmd.Context(), func(ctx context.Context, client zkrecipe.Client) error {
				job.Name = flags.UnderChroot(flags.name)
				return client.RunWorker(ctx, flags.jobStore(), job)
			})
		},
	}
	flags.addNameFlags(cmd, "job")
	cmd.Flags().StringVar(&at, "at", "", "when to run it: `times` as in a crontab")
	cmd.Flags().DurationVar(&late, "late", 0, "how long after its scheduled time a run that has not ended is late (default: never)")
	cmd.Flags().StringVar(&alert, "alert", "", "a `command` for the shell, run when a run fails or is late")
	return cmd
}

// jobStore returns the selected cluster as the store for the records of scheduled jobs.
func (f *recipeFlags) jobStore() zkrecipe.Store {
	return func(ctx context.Context, command kv.Command) (kv.Result, error) {
		return servercmd.Execute[kv.Result](ctx, f.Client, command)
	}
}

// updateExistingJob calls zkrecipe.Store.UpdateJob for the job that the user has named. It is a
// usage error if the job does not exist.
func (f *recipeFlags) updateExistingJob(ctx context.Context, name string, modify func(*recipes.Row) bool) (recipes.Row, error) {
	key, err := servercmd.ParseKey(name)
	if err != nil {
		return recipes.Row{}, err
	}
	if err := f.Read(); err != nil {
		return recipes.Row{}, err
	}
	row, err := f.jobStore().UpdateJob(ctx, f.UnderChroot(key), modify)
	if errors.Is(err, zkrecipe.ErrNoJob) {
		err = cli.UsageError("create it with `quorumlab recipe schedule`", "%w", err)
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
				recent = recent || !failed && time.Since(time.Unix(0, int64(run.EndedAt))) <= within
			}
			a.PrintResult(h, func() {
				for _, run := range h.Runs {
					fmt.Fprintf(a.Out, "%s  ended %s  %s  %s\n", run.Due.Format(time.DateTime), run.Ended.Format(time.DateTime), run.Worker, cmp.Or(run.Failure, "done"))
				}
				if h.Worker != "" {
					fmt.Fprintf(a.Out, "%s  %s is running it\n", time.Unix(0, int64(row.Running)).Format(time.DateTime), h.Worker)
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
