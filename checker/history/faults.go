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
	Text     string
	Details  string // what exactly, "" if nobody said
}

// faults collects a history's faults. Jepsen records each nemesis action twice, when it
// begins and when it is done, both with the type info.
type faults struct {
	list    []Fault
	lasting []int  // of the list, those that no action has ended yet
	begun   string // the action that is not done yet, "" if there is none
	injects bool   // it is the last of the list
}

// event takes the next event of the nemesis.
func (f *faults) event(action, details string, time int64) {
	if f.begun == action {
		if f.begun = ""; f.injects {
			last := &f.list[len(f.list)-1]
			last.To, last.Details = time, details
		}
		return
	}
	before := len(f.lasting)
	f.lasting = slices.DeleteFunc(f.lasting, func(i int) bool {
		over := endOf(f.list[i].Text) == action
		if over {
			f.list[i].To = time
		}
		return over
	})
	f.begun, f.injects = action, len(f.lasting) == before && !onlyEnds.MatchString(action)
	if f.injects {
		if endOf(action) != "" {
			f.lasting = append(f.lasting, len(f.list))
		}
		f.list = append(f.list, Fault{From: time, To: time, Text: action, Details: details})
	}
}

// onlyEnds are actions that inject nothing, even if there is nothing to end.
var onlyEnds = regexp.MustCompile("^(stop|heal|resume|reset)")

// endOf returns the action that ends a fault, using Jepsen's names; "" if the fault is over
// at once.
func endOf(fault string) string {
	if kind, starts := strings.CutPrefix(fault, "start"); starts {
		return "stop" + kind
	}
	return map[string]string{"kill": "start", "pause": "resume", "bump-clock": "reset-clock", "partition": "heal"}[fault]
}

// all returns the faults; one that was never ended lasts until the end of the history.
func (f *faults) all(end int64) []Fault {
	for _, i := range f.lasting {
		f.list[i].To = max(f.list[i].To, end)
	}
	return f.list
}

// fault takes an event of the nemesis.
func (p *pairing) fault(event form) error {
	name, details := event.at("f").name(), ""
	if value := event.at("value"); value.given() {
		details = value.value().Text
	}
	if event.at("invoke").given() {
		from, err := instant(event.at("invoke"))
		if err != nil {
			return err
		}
		to, err := instant(event.at("return"))
		p.faults.list = append(p.faults.list, Fault{From: from, To: to, Text: name, Details: details})
		return err
	}
	time := int64(event.line)
	if at := event.at("time"); at.given() && p.report.Clock != Lines {
		var err error
		if time, err = instant(at); err != nil {
			return err
		}
	}
	p.clock = max(p.clock+1, time)
	p.faults.event(name, details, p.clock)
	return nil
}
