package programs

import (
	"slices"
	"strings"

	"quorumlab/checker/expect"
	"quorumlab/checker/property"
	"quorumlab/network/server/simulated/realserver"
	"quorumlab/scenarios/internal/plan"
	"quorumlab/scenarios/spec"
)

// This file makes the runs of the real server fit the user's overrides.

// serverOutliner returns the outliner of the real server's runs. The overrides protocol=NAME and
// parameters.NAME=VALUE apply to the protocol that the server runs.
func serverOutliner() plan.Outliner {
	return plan.Outliner{
		Subject: realserver.Description(), MaySlow: maySlowServer,
		Draw: func(d *plan.Draft) (*plan.Outline, error) { return (&serverDraft{Draft: d}).drawOutline() },
		Takes: func(override string) bool {
			_, _, isSetting := serverSetting(override)
			return isSetting || strings.HasPrefix(override, "protocol.log=")
		},
	}
}

// serverProtocols returns those from which a run draws the server's, each as often as it should be drawn.
func serverProtocols(fixed plan.Fixed) []string {
	names := []string{"zookeeper", "zookeeper", "zookeeper", "zookeeper-paxos", "zookeeper-paxos", "zab"}
	for _, override := range fixed.Overrides {
		key, _, isSetting := serverSetting(override)
		lacksKey := func(name string) bool { return !slices.Contains((&realserver.Settings{Protocol: name}).Keys(), key) }
		if fitting := slices.DeleteFunc(slices.Clone(names), lacksKey); len(fitting) > 0 {
			names = fitting
		} else if isSetting {
			names = names[:1] // The parser refuses the key, and its error must not vary.
		}
	}
	return names
}

// serverSetting returns the key and the value of the real server's setting that an override fixes.
// The last result is false if it fixes none.
func serverSetting(override string) (key, value string, isSetting bool) {
	path, value, _ := strings.Cut(override, "=")
	for _, prefix := range []string{"parameters.", "protocol.settings."} {
		if key, isSetting = strings.CutPrefix(path, prefix); isSetting {
			break
		}
	}
	return key, strings.Trim(value, `"'`), isSetting || path == "protocol" && !strings.HasPrefix(value, "{")
}

// maySlowServer reports whether an override may keep the real server from recovering within the
// time limits of its runs. That is so if it sets a timeout, because the limits assume the defaults,
// or if the protocol promises no progress with it.
func maySlowServer(fixed plan.Fixed, override string) bool {
	key, value, isSetting := serverSetting(override)
	return isSetting && slices.ContainsFunc(serverProtocols(fixed), func(name string) bool {
		settings := realserver.Settings{Protocol: name, Parameters: map[string]string{key: value}}
		protocol, config := settings.NewProtocol(), settings.Config(nil)
		_, isTimeout := protocol.Timeouts.Latencies(config.Parameters)[key]
		return isTimeout || slices.Contains(protocol.Lab.Guarantees(config).Waived, property.Liveness)
	})
}

// waiveServerProperties stops a run of the real server from expecting linearizability if the
// protocol's parameters do not promise it, unless the user expects it.
func waiveServerProperties(run *spec.Run) {
	settings, _ := realserver.ParseSettings(run.Program.Settings) // The parser of scenarios has validated them.
	guarantees := settings.NewProtocol().Lab.Guarantees(settings.Config(run.Cluster.IDs()))
	if slices.Contains(guarantees.Waived, property.Linearizable) {
		run.Expect.Properties = spec.Overlay(map[string]string{property.Linearizable: expect.Any}, run.Expect.Properties)
	}
}
