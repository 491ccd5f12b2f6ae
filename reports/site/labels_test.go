package site

import (
	"testing"

	"quorumlab/protocols/i18n"
	"quorumlab/sim/render"
)

// TestLabelsMatchTheCatalogue checks that the catalogue has every label that the page uses.
func TestLabelsMatchTheCatalogue(t *testing.T) {
	ids := labelIDs()
	if len(ids) == 0 {
		t.Fatal("the page uses no labels")
	}
	for _, id := range ids {
		if render.English(i18n.Lookup(id, "missing")) == "missing" {
			t.Errorf("%s is not in the catalogue", id)
		}
	}
}
