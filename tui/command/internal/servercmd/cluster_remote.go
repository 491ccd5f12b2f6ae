package servercmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"time"

	"quorumlab/network/server/adminapi"
	"quorumlab/network/server/ensemble"
	"quorumlab/protocols/support/display"
	"quorumlab/tui/command/internal/cli"
)

// onRemoteCluster calls action on the cluster at the admin ports of c. It first makes sure that one
// of them can be used, because the actions would take a failed handshake for a missing quorum.
func (c connection) onRemoteCluster(ctx context.Context, action ClusterAction, args []string) error {
	all := c.diagnoseAll(ctx, probeTimeout)
	if ctx.Err() != nil {
		return ctx.Err()
	} else if !all.has(condition.isReached) {
		return all.toError()
	}
	if i := slices.IndexFunc(c.servers, func(e endpoint) bool { return e.tls != nil }); i >= 0 {
		ctx = adminapi.WithTLS(ctx, c.servers[i].tls)
	}
	return action(ctx, ensemble.Ensemble(cli.Map(c.servers, func(e endpoint) ensemble.Server { return ensemble.Server{Admin: e.url()} })), args)
}

// isDenial reports whether an admin request lacked a login or a permission.
func isDenial(err *adminapi.Error) bool {
	return err.Kind == adminapi.Unauthorized || err.Kind == adminapi.Forbidden
}

// explainDenial turns the error of an admin request that lacked a login or a permission into a usage
// error. It returns any other error unchanged.
func (c connection) explainDenial(err error) error {
	apiError, ok := errors.AsType[*adminapi.Error](err)
	user, _, hasLogin := strings.Cut(c.login, ":")
	switch {
	case !ok:
	case apiError.Kind == adminapi.Unauthorized && hasLogin:
		return cli.UsageError(apiError.Hint, "the server rejected the login of %s: the password is wrong, or the user is not an administrator", user)
	case apiError.Kind == adminapi.Unauthorized:
		return cli.UsageError(apiError.Hint, "the server requires a login")
	case apiError.Kind == adminapi.Forbidden:
		return cli.UsageError(apiError.Hint, "permission denied: %s", apiError.Message)
	}
	return err
}

// printRemoteStatus prints the status of the servers of conn. It returns an error unless one of them
// can serve clients. That proves a quorum even if the user has named only some of the servers.
func (a *App) printRemoteStatus(ctx context.Context, c ensemble.Ensemble, conn connection) error {
	status := c.Status(ctx)
	for _, node := range status.Nodes {
		if apiError, ok := errors.AsType[*adminapi.Error](node.Err); ok && !status.Up && isDenial(apiError) {
			return apiError
		}
	}
	probeCtx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	var probes sync.WaitGroup
	for i := range status.Nodes {
		if node := &status.Nodes[i]; node.Report == nil && !errors.Is(node.Err, context.DeadlineExceeded) {
			probes.Go(func() {
				if d := diagnose(probeCtx, conn.servers[i], adminPort); !d.condition.isReached() {
					node.Problem = d.describe()
				}
			})
		}
	}
	probes.Wait()
	a.PrintResult(status, func() { writeRemoteStatus(a.Out, &status) })
	if slices.ContainsFunc(status.Nodes, func(n ensemble.NodeStatus) bool { return n.Err == nil }) {
		return nil
	}
	reason := "none of these servers is ready to serve clients"
	if _, leader := status.MembersAndLeader(); leader == nil {
		reason += ", and none leads\n  hint: a quorum needs a majority of the members to run and to reach each other, with the disks that had a vote; " +
			"if disks are lost, see network/server/runbooks/lost-majority.md, or for a commit protocol commit.md"
	}
	return &cli.ExitError{Code: cli.ExitInconclusive, Err: errors.New(reason)}
}

// DescribeCondition returns what is unusual about a node, for the end of its line in a status, or "".
func DescribeCondition(report *adminapi.Status) (text string) {
	if report.Recovering {
		text = "  recovering"
	}
	if report.Procedure != "" {
		text += fmt.Sprintf("  %s in progress", report.Procedure)
	}
	return text + describeDoubts(report)
}

// writeRemoteStatus writes the status of a remote cluster as text, with one line for each server.
func writeRemoteStatus(w io.Writer, s *ensemble.Status) {
	for _, node := range s.Nodes {
		problem, _, _ := strings.Cut(node.Problem, "\n")
		if node.Report == nil {
			fmt.Fprintf(w, "n?  %s  %s\n", node.Admin, problem)
			continue
		}
		fmt.Fprintf(w, "n%d  %s  %-22s epoch %-4s revision %d", node.ID, node.Admin, DescribeRole(node.Report), display.Term(node.Report.Epoch), node.Report.Revision)
		if since := node.Report.HistorySince; !since.IsZero() {
			fmt.Fprint(w, "  history since ", since.Add(time.Second).Format(time.RFC3339)) // The format rounds down.
		}
		fmt.Fprint(w, DescribeCondition(node.Report))
		if problem != "" {
			fmt.Fprint(w, "  not ready: ", problem)
		}
		fmt.Fprintln(w)
	}
	if members, _ := s.MembersAndLeader(); members != nil {
		fmt.Fprintf(w, "members: %s\n%s", ensemble.FormatNodes(members), s.DescribeTree())
	}
}
