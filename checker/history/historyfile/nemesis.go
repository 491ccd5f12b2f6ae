package historyfile

import (
	"slices"
	"strings"

	"quorumlab/checker/history"
	"quorumlab/protocols/support/lazyregexp"
)

// nemesis is the process that injects faults in Jepsen's histories.
const nemesis = "nemesis"

// faultTracker turns the events of the nemesis into faults with a start and an end. Jepsen
// records each action of the nemesis twice, when it begins and when it is done.
type faultTracker struct {
	// list holds all faults so far.
	list []history.Fault
	// active holds the indices in list of the faults that have not been repaired yet.
	active []int
	// pendingAction is the name of the fault injector's action that has begun and is not done yet,
	// or "".
	pendingAction string
	// pendingIsFault is true if the fault injector's unfinished action starts a fault, rather than
	// repairing one. That fault is then the last in the list.
	pendingIsFault bool
}

// addEvent processes one history entry of Jepsen's fault injector (the nemesis). Jepsen logs an
// action, such as "start-partition", once when it is invoked and once when it completes, and the
// entry may be either. details is the entry's value as text.
func (f *faultTracker) addEvent(action, details string, time int64) {
	if f.pendingAction == action {
		if f.pendingAction = ""; f.pendingIsFault {
			last := &f.list[len(f.list)-1]
			last.To, last.Details = time, details
		}
		return
	}
	before := len(f.active)
	f.active = slices.DeleteFunc(f.active, func(i int) bool {
		over := repairActionFor(f.list[i].Name) == action
		if over {
			f.list[i].To = time
		}
		return over
	})
	f.pendingAction, f.pendingIsFault = action, len(f.active) == before && !repairAction().MatchString(action)
	if f.pendingIsFault {
		if repairActionFor(action) != "" {
			f.active = append(f.active, len(f.list))
		}
		f.list = append(f.list, history.Fault{From: time, To: time, Name: action, Details: details})
	}
}

// repairAction matches the names of those actions of Jepsen's fault injector that end faults. They
// never count as faults themselves, even if there is nothing to end.
var repairAction = lazyregexp.New("^(stop|heal|resume|reset)")

// repairActionFor returns Jepsen's name for the action that ends the given fault, or "" if the
// fault is instantaneous.
func repairActionFor(fault string) string {
	if kind, starts := strings.CutPrefix(fault, "start"); starts {
		return "stop" + kind
	}
	return map[string]string{"kill": "start", "pause": "resume", "bump-clock": "reset-clock", "partition": "heal"}[fault]
}

// finish returns all faults. A fault that was never repaired lasts until the given end of the
// history.
func (f *faultTracker) finish(end int64) []history.Fault {
	for _, i := range f.active {
		f.list[i].To = max(f.list[i].To, end)
	}
	return f.list
}

// addNemesisEvent records an entry of the history file that concerns a fault. In quorumlab's own
// format, one entry holds a whole fault. Jepsen's fault injector (the nemesis) instead writes two
// entries for each action.
func (d *decoder) addNemesisEvent(event form) error {
	name, details := event.field("f").name(), event.field("value").value().Text
	if event.field("invoke").isPresent() {
		from, err := parseTime(event.field("invoke"))
		if err != nil {
			return err
		}
		to, err := parseTime(event.field("return"))
		d.faults.list = append(d.faults.list, history.Fault{From: from, To: to, Name: name, Details: details})
		return err
	}
	time := int64(event.line)
	if at := event.field("time"); at.isPresent() && d.report.Clock != history.LineNumbers {
		var err error
		if time, err = parseTime(at); err != nil {
			return err
		}
	}
	d.clock = max(d.clock+1, time)
	d.faults.addEvent(name, details, d.clock)
	return nil
}
