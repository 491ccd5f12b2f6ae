package scenarios_test

import (
	"context"
	"fmt"
	"log"

	"quorumlab/protocols/skeleton"
	"quorumlab/scenarios"
	"quorumlab/scenarios/builtin"
)

func ExampleLab_Run() {
	lab, err := builtin.NewLab()
	if err != nil {
		log.Fatal(err)
	}
	scenario, err := lab.Load("cap-partition")
	if err != nil {
		log.Fatal(err)
	}
	report, err := lab.Run(context.Background(), scenario, scenarios.Seed(7))
	if err != nil {
		log.Fatal(err)
	}
	for _, v := range report.Verdicts {
		if v.Property == "linearizable" {
			fmt.Printf("%s: %s\n", v.Run, v.Status)
		}
	}
	fmt.Println("as expected:", report.Passed())
	// Output:
	// no-fault: holds
	// stale-answer: violated
	// no-answer: holds
	// as expected: true
}

// A lab also knows the scenarios and mutants of the protocols that are added to it. In a test,
// package labtest does the same in one line.
func ExampleLab_Sweep() {
	lab, err := builtin.NewLab(skeleton.Protocol())
	if err != nil {
		log.Fatal(err)
	}
	scenario, err := lab.Load("skeleton")
	if err != nil {
		log.Fatal(err)
	}
	for _, mutant := range []string{"", "skeleton-local-reads"} {
		report, err := lab.Sweep(context.Background(), scenarios.SweepOptions{
			Scenarios: []*scenarios.Scenario{scenario}, From: 1, To: 3, Mutant: mutant,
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
