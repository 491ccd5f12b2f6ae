package nodeconfig_test

import (
	"strings"
	"testing"

	"quorumlab/network/server/nodeconfig"
)

const threeServers = minimalZooCfg + "server.1=a:1:2\nserver.2=b:1:2\nserver.3=c:1:2\nserver.4=d:1:2:observer\n"

func TestListenersHaveZooKeepersDefaults(t *testing.T) {
	const prometheus = "metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider\n"
	for lines, want := range map[string]nodeconfig.Listen{
		"":                              {Admin: "0.0.0.0:8080", PeersAttempts: 3},
		"admin.enableServer=false":      {PeersAttempts: 3},
		"admin.serverPort=9":            {Admin: "0.0.0.0:9", PeersAttempts: 3},
		"electionPortBindRetry=0":       {Admin: "0.0.0.0:8080", PeersAttempts: -1},
		"electionPortBindRetry=20":      {Admin: "0.0.0.0:8080", PeersAttempts: 20},
		"metricsProvider.httpPort=7001": {Admin: "0.0.0.0:8080", PeersAttempts: 3},
		prometheus:                      {Admin: "0.0.0.0:8080", PeersAttempts: 3, Metrics: "0.0.0.0:7000"},
		prometheus + "metricsProvider.httpHost=::1\nmetricsProvider.httpPort=9": {Admin: "0.0.0.0:8080", PeersAttempts: 3, Metrics: "[::1]:9"},
	} {
		want.Peers, want.Clients = "a:1", ":2181"
		if c, _, err := parseZooCfgText(t, threeServers+lines, "1"); err != nil {
			t.Errorf("%q: %v", lines, err)
		} else if c.Listen != want {
			t.Errorf("%q: got %+v, want %+v", lines, c.Listen, want)
		}
	}
	if _, _, err := parseZooCfgText(t, minimalZooCfg+"metricsProvider.className=com.example.Own", ""); len(refusals(t, err)) != 1 {
		t.Errorf("another provider: %v", err)
	}
}

func TestOnlyWeightsOfASimpleMajorityAreAccepted(t *testing.T) {
	for lines, refused := range map[string]string{
		"weight.1=1": "",
		"group.1=3:1:2 weight.1=5 weight.2=5 weight.3=5 weight.4=0": "",
		"weight.1=1 weight.2=1 weight.3=2":                          "weight.3",
		"weight.1=2 weight.2=2":                                     "weight.1 weight.2",
		"weight.1=0 weight.2=0 weight.3=0":                          "weight.1 weight.2 weight.3",
		"weight.1=x":                                                "weight.1",
		"group.1=1:2":                                               "group.1",
		"group.1=1:2:3 group.2=4":                                   "group.1 group.2",
	} {
		_, _, err := parseZooCfgText(t, threeServers+strings.ReplaceAll(lines, " ", "\n"), "1")
		got, want := refusals(t, err), strings.Fields(refused)
		if len(got) != len(want) {
			t.Fatalf("%s: got %q, want refusals of %q", lines, got, want)
		}
		for i, key := range want {
			if !strings.Contains(got[i], ": "+key) {
				t.Errorf("%s: got %q, want a refusal of %s", lines, got[i], key)
			}
		}
	}
}
