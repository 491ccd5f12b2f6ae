package scenarios_test

import (
	"context"
	"fmt"
	"log"

	"quorumlab/checker/explore"
	"quorumlab/protocols/skeleton"
	"quorumlab/scenarios"
	"quorumlab/scenarios/spec"
)

// A lab knows the protocols that it is given, with their scenarios and mutants. In a test,
// package labtest does the same in one line.
func ExampleLab_Sweep() {
	lab, err := scenarios.NewLab(skeleton.Protocol())
	if err != nil {
		log.Fatal(err)
	}
	scenario, err := lab.LoadBuiltin("skeleton")
	if err != nil {
		log.Fatal(err)
	}
	for _, mutant := range []string{"", "skeleton-local-reads"} {
		report, err := lab.Sweep(context.Background(), scenarios.SweepOptions{
			Scenarios: []*spec.Scenario{scenario}, From: 1, To: 3, Mutant: mutant,
		})
		if err != nil {
			log.Fatal(err)
		}
		fmt.Printf("mutant %q fails: %v\n", mutant, len(report.Failed) > 0)
	}
	// Output:
	// mutant "" fails: false
	// mutant "skeleton-local-reads" fails: true
}

func ExampleLab_Worlds() {
	lab, err := scenarios.NewLab(skeleton.Protocol())
	if err != nil {
		log.Fatal(err)
	}
	worlds, err := lab.ProtocolModels("")
	if err != nil {
		log.Fatal(err)
	}
	model, _, err := worlds[len(worlds)-1].Make(map[string]string{"crashes": "1"})
	if err != nil {
		log.Fatal(err)
	}
	result, err := explore.Run(context.Background(), model, explore.Options{Workers: 1})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(result.Distinct, "states; violated:", result.BrokenNames())
	// Output: 1771 states; violated: []
}
