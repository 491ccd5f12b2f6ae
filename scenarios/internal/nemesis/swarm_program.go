package nemesis

import (
	"slices"

	"quorumlab/scenarios/spec"
)

// adaptToProgram changes the drawn faults of a run whose nodes are an external program.
//
// It removes the disk faults that the program cannot have, and the replacement of a disk, which few
// programs claim to survive. Only a power failure can hurt a program's files, so it turns more
// crashes into one.
func (s *swarm) adaptToProgram(program *spec.Program) {
	s.entries = slices.DeleteFunc(s.entries, func(e spec.Entry) bool {
		f, is := e.Action.(spec.DiskFault)
		return is && (f.ReplacesDisk() || !program.Supports(f))
	})
	for i, e := range s.entries {
		if crash, is := e.Action.(spec.Crash); is && program.Disk {
			crash.Power = crash.Power || s.oneIn(3)
			crash.Torn = crash.Power && (crash.Torn || s.oneIn(2))
			s.entries[i].Action = program.EffectiveCrash(crash)
		}
	}
}
