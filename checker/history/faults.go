package history

import (
	"regexp"
	"slices"
	"strings"
)

// nemesis is the process that injects faults in Jepsen's histories.
const nemesis = "nemesis"

// Fault is something that was wrong with the world for a while, to be shown
// beside the operations.
type Fault struct {
	From, To int64 // virtual nanoseconds, as in the history
	Name     string
	Details  string // what exactly, "" if nobody said
}

// faultTracker collects a history's faults. Jepsen records each nemesis action twice, when it
// begins and when it is done, both with the type info.
type faultTracker struct {
	list           []Fault
	active         []int  // of the list, those that no action has ended yet
	pendingAction  string // the action that is not done yet, "" if there is none
	pendingIsFault bool   // it is the last of the list
}

// addEvent takes the next event of the nemesis.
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
	f.pendingAction, f.pendingIsFault = action, len(f.active) == before && !repairAction.MatchString(action)
	if f.pendingIsFault {
		if repairActionFor(action) != "" {
			f.active = append(f.active, len(f.list))
		}
		f.list = append(f.list, Fault{From: time, To: time, Name: action, Details: details})
	}
}

// repairAction are actions that inject nothing, even if there is nothing to end.
var repairAction = regexp.MustCompile("^(stop|heal|resume|reset)")

// repairActionFor returns the action that ends a fault, using Jepsen's names; "" if the fault is over
// at once.
func repairActionFor(fault string) string {
	if kind, starts := strings.CutPrefix(fault, "start"); starts {
		return "stop" + kind
	}
	return map[string]string{"kill": "start", "pause": "resume", "bump-clock": "reset-clock", "partition": "heal"}[fault]
}

// finish returns the faults; one that was never ended lasts until the end of the history.
func (f *faultTracker) finish(end int64) []Fault {
	for _, i := range f.active {
		f.list[i].To = max(f.list[i].To, end)
	}
	return f.list
}

// addNemesisEvent takes an event of the nemesis.
func (p *decoder) addNemesisEvent(event form) error {
	name, details := event.field("f").name(), ""
	if value := event.field("value"); value.isPresent() {
		details = value.value().Text
	}
	if event.field("invoke").isPresent() {
		from, err := parseTime(event.field("invoke"))
		if err != nil {
			return err
		}
		to, err := parseTime(event.field("return"))
		p.faults.list = append(p.faults.list, Fault{From: from, To: to, Name: name, Details: details})
		return err
	}
	time := int64(event.line)
	if at := event.field("time"); at.isPresent() && p.report.Clock != LineNumbers {
		var err error
		if time, err = parseTime(at); err != nil {
			return err
		}
	}
	p.clock = max(p.clock+1, time)
	p.faults.addEvent(name, details, p.clock)
	return nil
}
