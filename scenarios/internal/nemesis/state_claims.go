package nemesis

import (
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/spec"
)

// compareState refuses every claim about the nodes' state, because nodes cannot describe themselves
// yet.
func (s *sequence) compareState(claimed map[string]spec.NodeState) i18n.Message {
	if len(claimed) == 0 {
		return i18n.Message{}
	}
	return i18n.Plain("`state` cannot be checked yet")
}
