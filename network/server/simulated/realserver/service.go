package realserver

import (
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
)

// These notes report how a server treats the probes that run beside it. Text names the probe.
const (
	// Unhealthy reports that a probe has started, or that it has failed or was slow.
	Unhealthy protocols.NoteKind = "probe-unhealthy"
	// Healthy reports that a probe has succeeded in time several times in a row.
	Healthy protocols.NoteKind = "probe-healthy"
)

// serviceInvariant returns the invariant that every server returns to normal service.
func serviceInvariant() protocols.Invariant {
	return protocols.Invariant{
		Name:       "rejoins",
		Statement:  "After the faults, every server answers clients and operators promptly, and the ephemeral znodes of ended sessions are gone.",
		Source:     "package network/server",
		Notes:      []protocols.NoteKind{Unhealthy, Healthy},
		NewWatcher: func() protocols.Watcher { return &serviceWatcher{} },
	}
}

// serviceWatcher tracks which probes are unhealthy.
type serviceWatcher struct {
	// Unhealthy holds those probes, the one that has been unhealthy for longest first.
	Unhealthy []unhealthyProbe
}

// unhealthyProbe is a probe of one node that has been unhealthy since a given time.
type unhealthyProbe struct {
	Node, Probe string
	Since       time.Duration
}

// Observe records that a probe has become healthy or unhealthy.
func (w *serviceWatcher) Observe(note protocols.NoteEvent) (exercised bool, violation i18n.Message) {
	at := slices.IndexFunc(w.Unhealthy, func(p unhealthyProbe) bool { return p.Node == note.Name && p.Probe == note.Text })
	switch {
	case note.Kind == Unhealthy && at < 0:
		w.Unhealthy = append(w.Unhealthy, unhealthyProbe{note.Name, note.Text, note.Time})
	case note.Kind == Healthy && at >= 0:
		w.Unhealthy = slices.Delete(w.Unhealthy, at, at+1)
	}
	return note.Kind == Healthy, i18n.Message{}
}

// Pending describes the probe that has been unhealthy for longest, if there is one.
func (w *serviceWatcher) Pending() (missing i18n.Message, since time.Duration) {
	if len(w.Unhealthy) == 0 {
		return i18n.Message{}, 0
	}
	p := w.Unhealthy[0]
	return i18n.New("realserver.unhealthy", "Node", p.Node, "Probe", p.Probe, "Since", p.Since), p.Since
}
