package ensemble

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"quorumlab/network/server/adminapi"
	"quorumlab/network/tcp"
	"quorumlab/protocols"
)

// reconfigureTimeout is how long a membership change may take.
const reconfigureTimeout = 15 * time.Second

// SetMembers makes the given nodes, and no others, the voting members, and waits for the answer.
func (e Ensemble) SetMembers(ctx context.Context, members []protocols.NodeID) error {
	ctx, cancel := context.WithTimeout(ctx, reconfigureTimeout)
	defer cancel()
	err := adminapi.Reconfigure(ctx, e.AdminAddresses(), members, adminapi.RetryOptions{})
	if errors.Is(err, tcp.ErrUnknown) {
		return Inconclusive(errors.New("no node confirms that the members have changed\n  hint: `quorumlab cluster status` shows who votes as soon as there is a leader"))
	} else if apiError, ok := errors.AsType[*adminapi.Error](err); ok {
		return Inconclusive(fmt.Errorf("the members stay as they are: %w", apiError))
	}
	return Failed(err)
}

// TransferLeadership makes node successor the leader. It sends the request to one address after another,
// until it reaches the current leader.
func (e Ensemble) TransferLeadership(ctx context.Context, successor protocols.NodeID) error {
	var answers strings.Builder
	for _, address := range e.AdminAddresses() {
		err := adminapi.TransferLeadership(ctx, address, successor)
		switch apiError, ok := errors.AsType[*adminapi.Error](err); {
		case err == nil:
			return nil
		case adminapi.IsOutcomeUnknown(err):
			return Inconclusive(fmt.Errorf("the leader may have changed: %w\n  hint: `quorumlab cluster status` shows who leads", err))
		case ok && apiError.Kind != protocols.NotLeader && apiError.Kind != adminapi.Stopped:
			return Failed(err)
		}
		answer, _, _ := strings.Cut(err.Error(), "\n") // A node's hint is to ask another node.
		fmt.Fprintf(&answers, "\n  %s: %s", address, answer)
	}
	return Inconclusive(fmt.Errorf("none of these servers has answered as the leader%s\n  hint: `quorumlab cluster status` shows whether there is one", &answers))
}
