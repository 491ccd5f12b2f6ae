package nodes

import (
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/sim/render"
)

// Shadow follows a node step by step in a specification of its protocol. It is a pointer to
// exported plain data and is part of the state; anything derivable from the node itself
// adds no state.
type Shadow interface {
	// Follow advances it by a step. It describes how the step deviates from the
	// specification, "" if it does not.
	Follow(event protocols.Event, effects protocols.Effects) (wrong i18n.Message)
}

// shadow has the node's shadow, if it has one, follow a step. Once the two have diverged,
// nothing more can be checked.
func (m *Model) shadow(c *content, event protocols.Event, effects protocols.Effects, o *outcome) {
	if _, boots := event.(protocols.Recovered); boots && m.config.Shadow != nil {
		c.Shadow = m.config.Shadow(c.ID)
	}
	if c.Shadow == nil {
		return
	}
	wrong := render.English(c.Shadow.Follow(event, effects))
	if wrong == "" {
		return
	}
	c.Shadow = nil
	if o.broken != "" {
		o.broken += "; "
	}
	o.broken += "node " + m.name(c.ID) + " parts from the specification: " + wrong
	o.hits |= hitsRefines
}
