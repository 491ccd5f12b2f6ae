package reports

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"quorumlab/checker/property"
	"quorumlab/checker/verdict"
	"quorumlab/scenarios"
	"quorumlab/scenarios/cluster"
	"quorumlab/scenarios/cluster/foreign"
	"quorumlab/scenarios/runner"
)

// realSeedsMax limits the runs of each real server in a report.
const realSeedsMax = 3

// ServerOptions says how MeasureServers starts clusters, and whom it tells of violations.
type ServerOptions struct {
	// ClusterOptions returns the options of a cluster whose files are in the folder dir.
	ClusterOptions func(dir string) (cluster.Options, error)
	// OnViolation is called for each run in which a foreign server violates a property. An error ends that server's runs.
	OnViolation func(*ServerViolation) error
}

// ServerViolation is a violation in a run of a real server. It is an error if the server is quorumlab's own.
type ServerViolation struct {
	// Server is the name of a foreign server, or "".
	Server string
	// Verdict is the first that fails.
	Verdict verdict.Verdict
	// Result is the whole run.
	Result *runner.Result
	// Dir is the folder in which the cluster's files are kept.
	Dir string
}

func (v *ServerViolation) Error() string { return v.Verdict.Property + " is violated; see " + v.Dir }

// MeasureServers plays the report's partition on quorumlab's own server and on the given ones. It keeps their
// folders after an error or a violation. An error of a foreign server is shown in its row, and not returned.
func (m *Measurements) MeasureServers(ctx context.Context, lab *scenarios.Lab, servers []*foreign.Server, options ServerOptions) error {
	work, err := os.MkdirTemp("", "quorumlab-report")
	if err != nil {
		return err
	}
	isKept := false
	onViolation := options.OnViolation
	options.OnViolation = func(v *ServerViolation) error {
		isKept = true
		if v.Server == "" {
			return v
		}
		return onViolation(v)
	}
	for i, server := range append([]*foreign.Server{nil}, servers...) {
		results, err := m.playOnServer(ctx, lab, server, filepath.Join(work, fmt.Sprint(i)), options)
		if err != nil && (server == nil || ctx.Err() != nil) {
			return err
		}
		isKept = isKept || err != nil
		m.AddRealRuns(ctx, nameOfServer(server), results, err)
	}
	if isKept {
		return nil
	}
	return os.RemoveAll(work)
}

// nameOfServer returns "" for nil, which stands for quorumlab's own server.
func nameOfServer(server *foreign.Server) string { return cmp.Or(server, &foreign.Server{}).Name }

// playOnServer plays the report's partition on one server. The names of the runs' folders begin with prefix.
func (m *Measurements) playOnServer(
	ctx context.Context, lab *scenarios.Lab, server *foreign.Server, prefix string, options ServerOptions,
) (results []*runner.Result, err error) {
	for _, seed := range m.Seeds()[:min(len(m.Seeds()), realSeedsMax)] {
		scenario, run, err := m.RealScenario(lab, seed)
		if err != nil {
			return nil, err
		}
		plan, err := cluster.NewPlan(lab.Runner, scenario, cluster.Selection{Run: run, Seed: seed, Server: server, SkipsFinalReads: true})
		if err != nil {
			return nil, err
		}
		clusterOptions, err := options.ClusterOptions(fmt.Sprint(prefix, "-", seed))
		if err != nil {
			return nil, err
		}
		clusterOptions.Namespaces = true
		played, err := plan.Play(ctx, clusterOptions)
		if err != nil {
			return nil, err
		}
		result := &played.Runs[0]
		if result.Failure != nil {
			return nil, fmt.Errorf("%w; see %s", result.Failure, clusterOptions.Dir)
		}
		if at := slices.IndexFunc(result.Verdicts, isRealViolation); at >= 0 {
			violation := &ServerViolation{Server: nameOfServer(server), Verdict: result.Verdicts[at], Result: result, Dir: clusterOptions.Dir}
			if err := options.OnViolation(violation); err != nil {
				return nil, err
			}
		}
		results = append(results, result)
	}
	return results, nil
}

// isRealViolation reports whether a verdict fails, or denies linearizability, which the report's scenario only measures.
func isRealViolation(v verdict.Verdict) bool {
	return v.Fails() || v.Property == property.Linearizable && v.Status == verdict.Violated
}
