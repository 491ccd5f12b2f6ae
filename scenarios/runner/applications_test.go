package runner

import (
	"slices"
	"testing"

	"quorumlab/scenarios/spec"
	"quorumlab/sim/render"
	"quorumlab/sim/render/rendertest"
)

// Scenarios with applications and no expectations are checked against the applications' invariants.
// An application that cannot work says why in the event log.
func TestApplicationsAsWritten(t *testing.T) {
	lab := newTestLab(t)
	for _, test := range []struct {
		document     string
		inconclusive bool
		noteID       string
	}{
		{document: "protocol: zab\napplications: {lock: 2, resource: 1}"},
		{document: "protocol: quorumstore\napplications: {lock: 2}", inconclusive: true, noteID: "note.text.the-service-does-not-support-the-operations-that-the-application-needs"},
		{document: "protocol: zab\napplications: {job: 2, outside: world}\nparameters: {once: on}\ntimeline: [{at: 3s, crash: world}, {at: 4s, restart: world}]", inconclusive: true, noteID: "note.text.the-job-target-models-an-external-system-and-cannot-survive-a-crash"},
		{document: `
protocol: none
applications: {teller: shop, bank: 1} # the outbox leads to the same bank
parameters: {transfers: outbox}
initial: {a: 5, b: 5}
clients: [{at: shop}]
workload: {script: [{at: 1s, transfer: {from: a, to: b, amount: 3}}, {at: 1s, transfer: {from: b, to: a, amount: 1}}]}
expect: {all: {conservation: any, settled: holds, happens: [{note: decided, node: bank1, count: 4}]}}`},
	} {
		report, err := lab.Run(t.Context(), parseScenario(t, lab, "name: test\nuntil: 15s\n"+test.document), Options{Seed: 1})
		if err != nil {
			t.Fatal(err)
		}
		said := slices.ContainsFunc(report.Runs[0].Events, func(l Event) bool { return l.Text.Has(test.noteID) })
		if !report.Passed() || report.Inconclusive() != test.inconclusive || !said && test.noteID != "" {
			t.Errorf("%s\n%+v\n%+v", test.document, report.Verdicts, report.Runs[0].Events)
		}
	}
}

// With every seed, the event log of these runs contains the events that their narration refers to.
func TestApplicationEvents(t *testing.T) {
	lab := newTestLab(t)
	for _, test := range []struct {
		scenario, run string
		tells         []string
	}{
		{"scheduled-jobs", "repeatable", []string{`<run.event.job-repeated Node=ann Job=1 Due=3\.0 s Earlier=bob>`, `<run.summary.job-overlap Duration=3.*>`}},
		{"locks", "mutex", []string{`<run.summary.lock-overlap Duration=8.*>`}}, // The overlap is a quarter of 32 s.
		{"audit", "main", []string{`<run.event.half-transfer Transfer=1\.3>`, `<run.summary.booking-delay Duration=3\..*>`}},
		{"configuration", "disconf", []string{`<run.summary.versions-skipped>`}},
		{"locks", "lease", []string{
			`<narrate.note.with-subject Node=ann Action=.*<narrate.note.lock-acquired>.*>`,
			`<narrate.note.with-subject Node=bob Action=.*<narrate.note.lock-acquired>.*>`,
			`<narrate.note.with-subject Node=ann Action=.*<narrate.note.lock-released>.*>`,
			`<narrate.note.with-subject Node=bob Action=.*<narrate.note.lock-released>.*>`,
			`<run.event.more-lock-handoffs>`,
		}},
	} {
		scenario := loadBuiltin(t, test.scenario)
		scenario.Runs = slices.DeleteFunc(slices.Clone(scenario.Runs), func(r spec.Run) bool { return r.Name != test.run })
		for seed := range uint64(10) {
			report, err := lab.Run(t.Context(), scenario, Options{Seed: seed + 1})
			if err != nil {
				t.Fatal(err)
			}
			for _, text := range test.tells {
				pattern := rendertest.MustCompile("en", text)
				if !slices.ContainsFunc(report.Runs[0].Events, func(l Event) bool { return pattern.MatchString(render.English(l.Text)) }) {
					t.Errorf("%s, %s, seed %d does not tell %q: %+v", test.scenario, test.run, seed+1, text, report.Runs[0].Events)
				}
			}
		}
	}
}
