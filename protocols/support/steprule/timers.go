package steprule

import (
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
)

// Timers checks that a node waits only for timers that are running, which is part of the rule
// CommitProgress. A node that has lost a timer is usually rescued by its peers' messages, so clients
// notice only if several nodes are stuck at once. The zero value is ready for use.
type Timers struct {
	// running lists the timers that are set, and have neither fired nor been cancelled since.
	running []protocols.Timer
}

// Track records the timers that fire, are set or are cancelled in a step. An Observer must call it
// at every step, before Require.
func (t *Timers) Track(s *Step) {
	if fired, ok := s.Event.(protocols.TimerFired); ok && !s.Withheld {
		t.remove(fired.Timer)
	}
	for _, effect := range s.Effects {
		switch e := effect.(type) {
		case protocols.SetTimer:
			if !slices.Contains(t.running, e.Timer) {
				t.running = append(t.running, e.Timer)
			}
		case protocols.CancelTimer:
			t.remove(e.Timer)
		}
	}
}

// remove records that a timer is not running.
func (t *Timers) remove(timer protocols.Timer) {
	if i := slices.Index(t.running, timer); i >= 0 {
		t.running = slices.Delete(t.running, i, i+1)
	}
}

// Require checks that a timer is running if the node waits for it after the step. It does not count
// as an exercise of the rule, because even a node that commits nothing has timers.
func (t *Timers) Require(s *Step, timer protocols.Timer, isAwaited bool) {
	if isAwaited && !slices.Contains(t.running, timer) {
		s.Violate(CommitProgress, i18n.New("steprule.progress.timer", "Timer", timer.Name))
	}
}
