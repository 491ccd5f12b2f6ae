package checker

import (
	"slices"
	"testing"

	"quorumlab/checker/history"
	"quorumlab/checker/property"
)

func TestModelsImplyOnlyWeakerModels(t *testing.T) {
	strongestFirst := []string{property.Linearizable, property.Sequential, property.Causal, property.Eventual}
	for _, guarantee := range history.Guarantees() {
		strongestFirst = append(strongestFirst, string(guarantee))
	}
	levels := slices.DeleteFunc(history.Levels(), func(l history.Level) bool { return l.Name == property.Causal })
	for i := range levels {
		strongestFirst = append(strongestFirst, levels[len(levels)-1-i].Name)
	}
	for i, model := range strongestFirst {
		for _, stronger := range strongestFirst[:i+1] {
			if impliesModel(model, stronger) {
				t.Errorf("%s implies %s, which is not weaker", model, stronger)
			}
		}
	}
	if !impliesModel(property.Sequential, property.Causal) || !impliesModel("serializable", "read-committed") || impliesModel("serializable", property.Causal) {
		t.Error("models must imply the weaker models of their own hierarchy, and no others")
	}
}
