package paxoscommit_test

import (
	"strings"
	"testing"

	"quorumlab/protocols/paxoscommit"
	"quorumlab/scenarios/labtest"
)

func TestRandomBanks(t *testing.T) {
	labtest.Banks(t, paxoscommit.Protocol(), func(d labtest.Draw, nodes int) string {
		return strings.Join([]string{
			d.Number("faults", 0, (nodes-1)/2), d.Choice("variant", "plain", "faster"), d.Number("timeout", 2, 5),
		}, ", ")
	})
}
