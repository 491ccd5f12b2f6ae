//go:build unix

package procedures

import (
	"context"
	"sync"
	"time"

	"quorumlab/network/tcp"
)

// A fault is injected once during a procedure, and is over before that is checked.
type fault string

const (
	noFault     fault = "no fault"
	interrupt   fault = "interrupt"
	kill        fault = "killed command"
	lateRequest fault = "late request"
	shortPause  fault = "short pause"
	longPause   fault = "long pause"
	crash       fault = "crash"
	lostDisk    fault = "lost disk"
	damagedDisk fault = "damaged disk"
)

// abandonTime is longer than a cluster waits for the command of a procedure.
const abandonTime = 25 * time.Second

// disturb runs a command that takes about the given time, and injects a fault at any moment of that.
// isDisturbed is true if that was before the command ended.
func (r *run) disturb(planned fault, duration time.Duration, command func(context.Context) result) (_ result, isDisturbed bool) {
	if planned == noFault {
		return command(r.ctx), false
	}
	victim := pick(r.random, r.leader(), r.leader(), pick(r.random, nodeIDs...))
	if planned == lateRequest {
		r.network.withhold(1 + r.random.IntN(3))
		defer r.network.withhold(0)
		duration = 0
	} else if r.kind.isEmbedded { // A call needs no upload and no probes.
		duration /= 3
	}
	ctx, cancel := context.WithCancel(r.ctx)
	defer cancel()
	var outcome result
	var running sync.WaitGroup
	running.Go(func() {
		defer cancel()
		outcome = command(ctx)
	})
	for planned == lateRequest && ctx.Err() == nil && !r.network.hasWithheld() {
		r.sleep(100 * time.Millisecond)
	}
	if isDisturbed = tcp.Sleep(ctx, r.upTo(duration)); isDisturbed {
		r.inject(planned, victim, cancel)
	}
	running.Wait()
	r.network.setDown(operatorHost, false)
	return outcome, isDisturbed
}

func (r *run) inject(f fault, victim int, cancel func()) {
	r.logf("fault: %s (node %d, if it needs one)", f, victim)
	r.counts[string(f)]++
	switch f {
	case interrupt:
		cancel()
	case lateRequest:
		r.sleep(2 * time.Second) // The command sends the body of its request meanwhile.
		fallthrough
	case kill:
		r.network.setDown(operatorHost, true)
		cancel()
	case shortPause, longPause:
		r.network.setPaused(victim, true)
		r.sleep(map[fault]time.Duration{shortPause: 5 * time.Second, longPause: abandonTime}[f])
		r.network.setPaused(victim, false)
	default:
		if r.crash(victim); f == lostDisk {
			r.loseDisk(victim)
		} else if f == damagedDisk {
			r.damageDisk(victim, logFiles)
		}
		r.sleep(r.upTo(3 * time.Second))
		r.start(victim)
	}
}
