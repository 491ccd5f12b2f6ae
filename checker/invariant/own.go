package invariant

import (
	"fmt"
	"slices"
	"time"

	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/sim/render"
)

// own is a protocol-specific invariant: its watcher is told what the notes say.
type own struct {
	rule
	about   []protocols.NoteKind
	watcher protocols.Watcher
}

// ownEntry returns the invariant as if it were in the catalogue.
func ownEntry(i protocols.Invariant) entry {
	e := entry{
		name: i.Name, sentence: i.Statement, source: i.Source, about: about{owned},
		make: func() invariant { return &own{about: i.Notes, watcher: i.NewWatcher()} },
	}
	if _, waits := i.NewWatcher().(protocols.LivenessWatcher); waits { // the commitment knows when all is well
		e.about, e.needs = about{owned, transactions}, needs{Faults}
		e.make = func() invariant { return &owing{own{about: i.Notes, watcher: i.NewWatcher()}} }
	}
	if i.Timed {
		e.needs = append(e.needs, Time)
	}
	return e
}

func (r *own) heeds(kind protocols.NoteKind) bool { return slices.Contains(r.about, kind) }

func (r *own) noted(s *Set, node protocols.NodeID, note *protocols.Note) {
	if !r.heeds(note.Kind) || r.finding.Status == verdict.Violated {
		return
	}
	tested, violation := r.watcher.Observe(protocols.NoteEvent{
		Note: *note, Node: node, Name: s.name(node), Step: s.step.Number, Time: s.step.Time,
	})
	if tested || !violation.IsZero() {
		r.finding.Exercised++
	}
	if !violation.IsZero() {
		r.violate(s, render.English(violation))
	}
}

func (r *own) tell(f *facts) {
	f.add("own", r.finding.Property)
	f.value(r.watcher)
}

// owing is a protocol-specific invariant whose watcher is a protocols.LivenessWatcher.
type owing struct{ own }

func (r *owing) tell(f *facts) {
	r.own.tell(f)
	f.more(r.finding.Exercised > 0)
}

func (r *owing) closed(s *Set) verdict.Verdict { return s.ask(r) }

// owes implements debtor.
func (r *owing) owes() (waits bool, missing string, since time.Duration) {
	pending, due := r.watcher.(protocols.LivenessWatcher).Pending()
	missing, since = render.English(pending), due
	return r.finding.Exercised > 0 || missing != "", missing, since
}

// debtor is an invariant that waits for something, which is owed once all has been well for
// long enough. Nothing else puts it to the test.
type debtor interface {
	invariant
	// owes reports whether it waits or has waited for anything, what is missing ("" if
	// nothing), and since when.
	owes() (waits bool, missing string, since time.Duration)
}

// IsCheckedAtEnd reports whether an invariant waits for something, or says how long it may take: a
// run without time or without an end may never put it to the test.
func IsCheckedAtEnd(i protocols.Invariant) bool {
	set, err := NewSet(i)
	return err == nil && (i.Timed || set.IsLiveness(0))
}

// IsLiveness reports whether the invariant at an index is a debtor.
func (s *Set) IsLiveness(at int) bool {
	_, its := s.rules[at].(debtor)
	return its
}

// Pending reports whether the invariant at an index has anything to check once nothing more
// happens, and what would violate it then, "" if nothing would.
func (s *Set) Pending(at int) (waits bool, missing string) {
	if d, its := s.rules[at].(debtor); its && d.state().finding.Status != verdict.Violated {
		waits, missing, _ = d.owes()
	}
	return waits, missing
}

// ask returns the verdict at the end of the run, where anything missing is demanded if all is well.
func (s *Set) ask(d debtor) verdict.Verdict {
	f := d.state().finding
	if f.Status == verdict.Violated {
		return f
	}
	_, missing, since := d.owes()
	well, now := s.commitment.well(s)
	switch {
	case !well:
		f.Exercised = 0
	case missing != "" && now >= since+settleTicks*s.view.Setup().Tick:
		f.Status, f.Step, f.Detail = verdict.Violated, s.step.Number, i18n.Plain(fmt.Sprintf("%s by %v", missing, now.Round(time.Millisecond)))
		f.Exercised++
	}
	return f
}
