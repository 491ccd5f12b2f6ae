package generate

import (
	"maps"
	"slices"
	"strings"

	"quorumlab/checker/expect"
	"quorumlab/checker/property"
	"quorumlab/network/server/simulated/realserver"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
)

// This file makes the runs of the real server fit the user's overrides.

// newServer returns a generator of runs for the real server. The overrides protocol=NAME and
// parameters.NAME=VALUE apply to the protocol that the server runs.
func newServer(r *runner.Runner, overrides []string) (*Generator, error) {
	g := &Generator{runner: r, protocol: realserver.Description(), overrides: overrides, fixed: map[string]string{}}
	g.serverProtocols = []string{"zookeeper", "zookeeper", "zookeeper", "zookeeper-paxos", "zookeeper-paxos", "zab"}
	for _, override := range overrides {
		path, value, _ := strings.Cut(override, "=")
		g.fixed[path] = strings.Trim(value, `"'`)
		key, _, isSetting := serverSetting(override)
		if !isSetting && path != "protocol.log" {
			if err := checkOverride(override); err != nil {
				return nil, err
			}
		}
		lacksKey := func(name string) bool { return !slices.Contains((&realserver.Settings{Protocol: name}).Keys(), key) }
		if fitting := slices.DeleteFunc(slices.Clone(g.serverProtocols), lacksKey); len(fitting) > 0 {
			g.serverProtocols = fitting
		} else if isSetting {
			g.serverProtocols = g.serverProtocols[:1] // The parser refuses the key, and its error must not vary.
		}
	}
	return g, nil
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
func (g *Generator) maySlowServer(override string) bool {
	key, value, isSetting := serverSetting(override)
	return isSetting && slices.ContainsFunc(g.serverProtocols, func(name string) bool {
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
		expected := map[string]string{property.Linearizable: expect.Any}
		maps.Copy(expected, run.Expect.Properties)
		run.Expect.Properties = expected
	}
}
