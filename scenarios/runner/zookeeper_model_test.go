package runner

import (
	"testing"

	"quorumlab/checker/property"
	"quorumlab/checker/verdict"
)

// checkWithModel runs a library scenario with the given overrides, and returns the verdict of the
// model of ZooKeeper.
func checkWithModel(t *testing.T, name string, options Options, overrides ...string) verdict.Verdict {
	t.Helper()
	lab := newTestLab(t)
	scenario, err := lab.LoadBuiltin(name, overrides...)
	if err != nil {
		t.Fatal(err)
	}
	options.SkipHash = true
	report, err := lab.Run(t.Context(), scenario, options)
	if err != nil {
		t.Fatal(err)
	}
	return findVerdict(t, &report.Runs[0], property.ZooKeeperModel, "")
}

// The service agrees with the model on every replicating protocol, when fuzzers use the whole API.
func TestFuzzersAgreeWithTheModel(t *testing.T) {
	for protocol, reconfigure := range map[string]string{"zookeeper": "yes", "zookeeper-paxos": "yes", "zookeeper-primarybackup": "no"} {
		v := checkWithModel(t, "zookeeper-fuzz", Options{Seed: 1}, "protocol="+protocol, "parameters.fuzzFeatures=all", "parameters.reconfigure="+reconfigure)
		if v.Status != verdict.Holds || v.Exercised < 500 {
			t.Errorf("%s: %+v", protocol, v)
		}
	}
}

// The model detects the service's mutants in a single run, and names the rule that each one breaks.
func TestModelDetectsMutants(t *testing.T) {
	for _, test := range []struct{ mutant, features, messageID string }{
		{"zookeeper-versions-ignored", "multi", "zkmodel.executed-out-of-order"},
		{"zookeeper-sync-at-once", "sync", "zkmodel.not-committed"},
		{"zookeeper-behind-client", "reconnect", "zkmodel.not-committed"},
		{"zookeeper-others-unheard", "list", "zkmodel.expired-early"},
		{"zookeeper-event-late", "watch", "zkmodel.missing-event"},
		{"zookeeper-event-twice", "watch", "zkmodel.extra-event"},
		{"zookeeper-persistent-forgotten", "persistent-watch,reconnect", "zkmodel.missing-event"},
		{"zookeeper-forwarded-unlimited", "multi", "zkmodel.batch-over-budget"},
		{"zookeeper-multi-read-unchecked", "multi,acl", "zkmodel.wrong-result"},
		{"zookeeper-session-before-login", "login,reconnect", "zkmodel.before-login"},
	} {
		v := checkWithModel(t, "zookeeper-fuzz", Options{Seed: 1, Mutant: test.mutant}, "parameters.fuzzFeatures="+test.features)
		if v.Status != verdict.Violated || !v.Detail.Has(test.messageID) {
			t.Errorf("%s: %v, %v; want %s", test.mutant, v.Status, v.Detail, test.messageID)
		}
	}
}

// A scenario without fuzzers may ask for the model, which then also checks the client library.
func TestModelChecksRecipes(t *testing.T) {
	v := checkWithModel(t, "zookeeper-lock", Options{Seed: 1}, "expect.all.zookeeper-model=holds")
	if v.Status != verdict.Holds || v.IsVacuous() {
		t.Errorf("%+v", v)
	}
}

// Two disks are rolled back unnoticed, so the logs diverge, and the model has no order to check against.
func TestModelThatHasStoppedDoesNotHold(t *testing.T) {
	v := checkWithModel(t, "zookeeper-fuzz", Options{Seed: 1}, "timeline=[{at: 3s, crash: [s1, s2, s3]}, "+
		"{at: 3s, disk: s1, older: 2s, unnoticed: true}, {at: 3s, disk: s2, older: 2s, unnoticed: true}, {at: 3100ms, restart: [s1, s2]}]",
		"parameters.fuzzFeatures=multi")
	if v.Status != verdict.Unknown || !v.Detail.Has("zkmodel.logs-differ") {
		t.Errorf("%+v", v)
	}
}
