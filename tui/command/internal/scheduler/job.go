// Package scheduler hands a sweep to Slurm, Kubernetes or GitHub Actions. It schedules nothing
// itself. A [Job] divides the seeds into shards, each of which writes its report into one folder, and
// then merges that folder. scenarios/schedulers.md is the guide.
package scheduler

import (
	"cmp"
	"context"
	"embed"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"text/template"
	"time"
	"unicode"
	"unicode/utf8"

	"quorumlab/tui/command/internal/cli"
)

// The names of the schedulers.
const (
	// Slurm gets a shell script that submits a job array and a dependent merge.
	Slurm = "slurm"
	// Kubernetes gets a manifest with an Indexed Job and a suspended Job for the merge.
	Kubernetes = "kubernetes"
	// GitHub gets a workflow for GitHub Actions, with a matrix and a dependent merge.
	GitHub = "github"
)

// Names returns the names of all schedulers.
func Names() []string { return []string{Slurm, Kubernetes, GitHub} }

const (
	// defaultResults is the default of Job.Results.
	defaultResults = "sweep-results"
	// mountPath is where the containers on Kubernetes find the volume for their results.
	mountPath = "/results"
	// maxMatrixJobs is GitHub's limit on the size of a matrix.
	maxMatrixJobs = 256
	// maxGitHubJobTime is how long a job may run on GitHub's own runners.
	maxGitHubJobTime = 6 * time.Hour
	// maxIndexedPods is the limit of Kubernetes on the parallelism of an Indexed Job.
	maxIndexedPods = 100_000
	// maxClaimNameBytes is the limit of Kubernetes on the name of a persistent volume claim.
	maxClaimNameBytes = 253
	// extraTime is how long a shard may take beyond its budget, to start and to shrink its failures.
	extraTime = 30 * time.Minute
)

//go:embed templates
var templates embed.FS

// Job describes a sweep for a scheduler.
type Job struct {
	// Scheduler is one of Names.
	Scheduler string
	// Arguments holds the arguments and flags of the command `sweep`, except those for which Job has a
	// field.
	Arguments []string
	// Shards is the number of parts into which the seeds are divided.
	Shards int
	// CPUs is the number of cores for each shard. 0 means one, or on GitHub all of the runner's.
	CPUs int
	// Budget is the time for which each shard runs seeds, or 0 if it runs all of them.
	Budget time.Duration
	// Results is the folder for the shards' reports or, on Kubernetes, the name of a persistent volume
	// claim. "" means "sweep-results".
	Results string
	// Keep is the folder within Results in which failures are saved, or "" if they are not.
	Keep string
	// Program is the path of the program on the scheduler's machines. If it is "", Slurm runs this
	// executable, Kubernetes the image's entry point, and GitHub a build of the repository's root.
	Program string
	// Build identifies the build of this program. On Kubernetes it keeps apart the results of sweeps
	// that are otherwise equal.
	Build string
	// Image is the container image, for Kubernetes.
	Image string
	// Setup is a shell command that GitHub runs after the checkout, or "".
	Setup string
}

// validate returns an error if the scheduler could not run j, or would ignore a part of it.
func (j *Job) validate() error {
	switch {
	case !slices.Contains(Names(), j.Scheduler):
		return fmt.Errorf("no scheduler %q; expected one of %s", j.Scheduler, strings.Join(Names(), ", "))
	case j.Shards < 1:
		return fmt.Errorf("--shards %d: expected at least 1", j.Shards)
	case j.Keep != "" && !filepath.IsLocal(j.Keep):
		return fmt.Errorf("--keep %s: a job saves failures among its results; give a relative path, such as failures", j.Keep)
	case j.Scheduler == Kubernetes && j.Image == "":
		return errors.New("--scheduler kubernetes needs --image, a container image that holds this program")
	case j.Scheduler != Kubernetes && j.Image != "":
		return errors.New("--image applies only to --scheduler kubernetes")
	case j.Scheduler != GitHub && j.Setup != "":
		return errors.New("--setup applies only to --scheduler github")
	case j.Scheduler == GitHub && j.Shards > maxMatrixJobs:
		return fmt.Errorf("--shards %d: a matrix on GitHub has at most %d jobs", j.Shards, maxMatrixJobs)
	case j.Scheduler == GitHub && j.Budget+extraTime > maxGitHubJobTime:
		return fmt.Errorf("--for %v: GitHub ends a job after six hours, and its report would be lost; give at most %v, and more shards", j.Budget, maxGitHubJobTime-extraTime)
	case j.Scheduler == Kubernetes && j.Shards > maxIndexedPods:
		return fmt.Errorf("--shards %d: an Indexed Job on Kubernetes runs at most %d pods", j.Shards, maxIndexedPods)
	case strings.ContainsFunc(j.Image, unicode.IsSpace):
		return fmt.Errorf("--image %q: the name of an image has no spaces; expected a name such as lab:v1", j.Image)
	case strings.HasPrefix(j.Program, "-"):
		return fmt.Errorf("--program %q would be taken for an option; begin the path with ./", j.Program)
	}
	return cmp.Or(j.validateWords(), j.validateResults())
}

// validateWords returns an error if a word of the job's commands has characters that a shell's quotes
// do not protect. A line break can end a here-document or a block of YAML, and GitHub evaluates its
// expressions before the shell runs. Setup is exempt, because it is meant to be code.
func (j *Job) validateWords() error {
	type word struct{ source, text string }
	words := []word{{"--results", j.Results}, {"--keep", j.Keep}, {"--program", j.Program}, {"--image", j.Image}}
	for _, argument := range j.Arguments {
		words = append(words, word{"the argument", argument})
	}
	for _, w := range words {
		switch {
		case !utf8.ValidString(w.text) || strings.ContainsFunc(w.text, func(r rune) bool { return !unicode.IsGraphic(r) }):
			return fmt.Errorf("%s %q: a job cannot hold line breaks or other unprintable characters; write it without them", w.source, w.text)
		case j.Scheduler == GitHub && strings.Contains(w.text, "${{"):
			return fmt.Errorf("%s %q: GitHub would evaluate ${{ as an expression; if you want that, edit the workflow", w.source, w.text)
		}
	}
	return nil
}

// claimName matches the name of a persistent volume claim, which is a DNS subdomain (RFC 1123).
var claimName = regexp.MustCompile(`^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$`)

// validateResults returns an error if the scheduler would refuse j.Results, or not take it literally.
func (j *Job) validateResults() error {
	switch {
	case j.Results == "":
	case j.Scheduler == Kubernetes && (!claimName.MatchString(j.Results) || len(j.Results) > maxClaimNameBytes):
		return fmt.Errorf("--results %q: on Kubernetes this names a volume claim, not a folder; expected at most %d lower-case letters, digits, hyphens and dots, as in my-claim",
			j.Results, maxClaimNameBytes)
	case j.Scheduler == Slurm && strings.Contains(j.Results, `\`):
		return fmt.Errorf("--results %q: Slurm drops a backslash from the path of a log; choose a folder without one", j.Results)
	case j.Scheduler == GitHub && (strings.ContainsAny(j.Results, `*?[\`) || strings.TrimSpace(j.Results) != j.Results):
		return fmt.Errorf(`--results %q: GitHub reads the path of an artifact as a pattern; choose a folder without * ? [ \ or spaces at its ends`, j.Results)
	}
	return nil
}

// templateData holds the values that the templates refer to.
type templateData struct {
	Job
	// Name is the name of the job, which differs between different sweeps.
	Name string
	// Folder is the folder of results, as the shards see it.
	Folder string
	// Sweep holds the program's arguments for a shard.
	Sweep []string
	// Minutes is the time limit of a shard, or 0 for the scheduler's default.
	Minutes int
	// Indices holds the numbers from 1 to Shards.
	Indices []int
}

// newTemplateData fills in the defaults of j, and derives the command line of its shards.
func newTemplateData(j Job) templateData {
	j.Results = cmp.Or(j.Results, defaultResults)
	d := templateData{Job: j, Name: fmt.Sprintf("sweep-%08x", crc32.ChecksumIEEE(fmt.Append(nil, j))), Folder: j.Results}
	if j.Scheduler == Kubernetes {
		d.Folder = mountPath
	} else if strings.ContainsAny(d.Folder[:1], "-!#~") {
		d.Folder = "./" + d.Folder // A command would see an option, and GitHub an exclusion, a comment or the home folder.
	}
	if j.Scheduler != GitHub {
		d.CPUs = max(1, j.CPUs)
	}
	d.Sweep = slices.Concat([]string{"sweep"}, j.Arguments, []string{"--shard", fmt.Sprintf("%s/%d", AutoIndex, j.Shards), "--results", d.Folder})
	if d.CPUs > 0 {
		d.Sweep = append(d.Sweep, "--jobs", strconv.Itoa(d.CPUs))
	}
	if j.Budget > 0 {
		d.Sweep, d.Minutes = append(d.Sweep, "--for", j.Budget.String()), int((j.Budget + extraTime).Minutes())
	}
	if j.Keep != "" {
		d.Sweep = append(d.Sweep, "--keep", path.Join(d.Folder, j.Keep))
	}
	for i := range j.Shards {
		d.Indices = append(d.Indices, i+1)
	}
	return d
}

// Write writes the script, the manifest or the workflow for j. It returns an error if j is invalid.
func (j *Job) Write(w io.Writer) error {
	if err := j.validate(); err != nil {
		return err
	}
	data := newTemplateData(*j)
	if j.Scheduler == Slurm && j.Program == "" {
		executable, err := os.Executable()
		if err != nil {
			return err
		}
		if strings.Contains(executable, "go-build") {
			return errors.New("the executable of `go run` is temporary; use `go build` in a folder that the nodes share, or give --program")
		}
		data.Program = executable
		if err := data.validateWords(); err != nil {
			return err
		}
	}
	functions := template.FuncMap{
		"shell": cli.QuoteArgument,
		"yaml":  strconv.Quote,
		// Kubernetes expands $(NAME) in a container's arguments, and Slurm %j in the name of a log.
		"escape": func(special, text string) string { return strings.ReplaceAll(text, special, special+special) },
	}
	return template.Must(template.New("").Funcs(functions).ParseFS(templates, "templates/*")).ExecuteTemplate(w, j.Scheduler+".tmpl", data)
}

// Submit passes j to the scheduler's own client, sbatch or kubectl, whose output goes to stdout and
// stderr. It does not wait for the job to run.
func (j *Job) Submit(ctx context.Context, stdout, stderr io.Writer) error {
	var text strings.Builder
	if err := j.Write(&text); err != nil {
		return err
	}
	var client *exec.Cmd
	switch j.Scheduler {
	case Slurm:
		client = exec.CommandContext(ctx, "sh", "-s")
	case Kubernetes:
		client = exec.CommandContext(ctx, "kubectl", "create", "--filename", "-")
	default:
		return errors.New("a workflow cannot be submitted; leave out --submit, and commit the output as .github/workflows/sweep.yml")
	}
	client.Stdin, client.Stdout, client.Stderr = strings.NewReader(text.String()), stdout, stderr
	if err := client.Run(); err != nil {
		return fmt.Errorf("submitting the job to %s failed: %w", j.Scheduler, err)
	}
	return nil
}
