package cluster

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"time"

	"quorumlab/checker/invariant"
	"quorumlab/checker/verdict"
	"quorumlab/network/server/nodeconfig"
	"quorumlab/network/tcp"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/notes"
	"quorumlab/sim"
)

// This file holds the applications that act on their own: they take locks. Each is a
// process, so it can be killed and paused like any other. One that only issues the
// scenario's requests is a client in this process.

// applications holds them, by node.
type applications struct {
	running map[protocols.NodeID]*exec.Cmd
	// locks judges what they note.
	locks *invariant.Set
}

// Noted is what an application prints, as a line of JSON, when it notes something.
type Noted struct {
	At   time.Time
	Kind protocols.NoteKind
	Text string
	Term uint64
	Slot uint64
}

// judgeApplications starts judging the applications' notes. Like simulated nodes, they
// start with a restart.
func (s *stage) judgeApplications() (err error) {
	setup := s.play.Ledger.World.Setup()
	var invariants []protocols.Invariant
	for _, i := range protocols.StandardInvariants("lock", "fencing") {
		if setup.Protocol.HasInvariant(i.Name) {
			invariants = append(invariants, i)
		}
	}
	s.applications.running = map[protocols.NodeID]*exec.Cmd{}
	s.applications.locks, err = invariant.NewSet(invariants...)
	if err == nil {
		s.play.Ledger.Watch(s.applications.locks)
	}
	return err
}

func (s *stage) startApplication(node protocols.NodeID, arguments []string) error {
	command := exec.CommandContext(s.clients.ctx, s.options.Program, arguments...)
	var said strings.Builder
	command.Stderr = &said
	output, err := command.StdoutPipe()
	if err == nil {
		_, err = command.StdinPipe() // it ends with this process
	}
	if err == nil {
		err = command.Start()
	}
	if err != nil {
		return fmt.Errorf("an application cannot be started: %w", err)
	}
	s.applications.running[node] = command
	s.clients.all.Go(func() {
		s.hear(node, output)
		if err := command.Wait(); err != nil && said.Len() > 0 {
			s.clients.fail(fmt.Errorf("%s has ended (%w). Its output: %s", s.play.Ledger.World.Setup().Name(node), err, said.String()))
		}
	})
	return nil
}

// hear records an application's notes. What it holds ends with its process.
func (s *stage) hear(node protocols.NodeID, output io.Reader) {
	held := map[string]bool{}
	take := func(n Noted) {
		note := protocols.Note{Kind: n.Kind, Text: n.Text, Term: n.Term, Slot: n.Slot}
		s.clients.take(sim.Step{Time: n.At.Sub(s.began), Node: node, Effects: protocols.Effects{note}, Done: true})
	}
	decoder := json.NewDecoder(output)
	for {
		var n Noted
		if decoder.Decode(&n) != nil {
			break
		}
		take(n)
		if held[n.Text] = n.Kind == notes.LockAcquired; !held[n.Text] {
			delete(held, n.Text)
		}
	}
	for lock := range held {
		take(Noted{At: time.Now(), Kind: notes.LockReleased, Text: lock})
	}
}

// strikeApplication injects a fault into an application.
func (s *stage) strikeApplication(f sim.Fault) error {
	var arguments []string
	if setup := s.play.Ledger.World.Setup(); nodeconfig.Znodes(s.play.Run.Protocol) && slices.Contains(s.play.Run.Applications["lock"], setup.Name(f.Node)) {
		arguments = lockApplicationArguments(setup, s.reached(&sim.Client{Place: f.Node}))
	}
	signals := map[sim.FaultKind]syscall.Signal{sim.CrashNode: syscall.SIGKILL, sim.PauseNode: syscall.SIGSTOP, sim.ResumeNode: syscall.SIGCONT}
	signal, can := signals[f.Kind]
	switch restart := f.Kind == sim.RestartNode; {
	case arguments == nil && (restart || f.Kind == sim.ResumeNode): // it was never down
		return nil
	case arguments == nil:
		s.lack("%s of applications: here they are clients in this process", f.Kind)
		return nil
	case !can && !restart:
		s.lack("%s of applications: they store nothing, and run at their own pace", f.Kind)
		return nil
	}
	ledger := s.play.Ledger
	before, up := ledger.Steps, ledger.World.Nodes[f.Node-1].Up
	if err := ledger.InjectFault(f); err != nil || ledger.Steps == before {
		return err
	}
	if can {
		return s.applications.running[f.Node].Process.Signal(signal)
	}
	if up {
		return nil // there was nothing to call off
	}
	return s.startApplication(f.Node, arguments)
}

// outlives is how long ephemeral nodes may remain after their session times out.
const outlives = 5 * time.Second

// ephemeral kills all applications and checks that their ephemeral nodes disappear. A new leader
// resets all session timeouts. If the servers no longer answer, the property is untested.
func (s *stage) ephemeral(ctx context.Context) *verdict.Verdict {
	if len(s.applications.running) == 0 {
		return nil
	}
	for _, command := range s.applications.running {
		command.Process.Kill()
	}
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	client := connectZooKeeper(ctx, s.cluster.Layout().Doors(), false)
	v := &verdict.Verdict{Property: "ephemeral", Status: verdict.Holds}
	for since, epoch, most := time.Now(), s.leader.epoch, sessionTimeout+outlives; ctx.Err() == nil; tcp.Rest(ctx, 100*time.Millisecond) {
		late := time.Since(since) > most
		left, err := client.Children(ctx, lockPath)
		if s.Leader(); s.leader.epoch != epoch {
			since, epoch = time.Now(), s.leader.epoch
			continue
		}
		if err != nil || !late && len(left) > 0 {
			continue
		}
		if v.Exercised = 1; len(left) > 0 {
			v.Status = verdict.Violated
			v.Detail = i18n.Plain(fmt.Sprintf("%v after all sessions had lost their clients, %s still exists", most, strings.Join(left, ", ")))
		}
		break
	}
	return v
}

// ordered sorts the steps of clients and applications by time. A resource's admissions keep
// the order in which it made them (Note.Slot): they may have been heard of late.
func ordered(steps []sim.Step) []sim.Step {
	slices.SortStableFunc(steps, func(a, b sim.Step) int { return cmp.Compare(a.Time, b.Time) })
	var places []int
	var admitted []sim.Step
	for i, step := range steps {
		if kind, _ := noted(step); kind == notes.TokenAccepted {
			places, admitted = append(places, i), append(admitted, step)
		}
	}
	slices.SortStableFunc(admitted, func(a, b sim.Step) int {
		_, first := noted(a)
		_, second := noted(b)
		return cmp.Compare(first, second)
	})
	for i, place := range places {
		admitted[i].Time = steps[place].Time
		steps[place] = admitted[i]
	}
	return steps
}

// noted returns the kind and the slot of what an application noted in a step.
func noted(step sim.Step) (protocols.NoteKind, uint64) {
	if len(step.Effects) == 0 {
		return "", 0
	}
	note := step.Effects[0].(protocols.Note)
	return note.Kind, note.Slot
}

// replace substitutes verdicts for those on the same properties.
func replace(findings []verdict.Verdict, better ...verdict.Verdict) []verdict.Verdict {
	for _, v := range better {
		findings = slices.DeleteFunc(findings, func(f verdict.Verdict) bool { return f.Property == v.Property })
		findings = append(findings, v)
	}
	return findings
}
