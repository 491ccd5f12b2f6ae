package main

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"
)

// These are the ports of every server.
const (
	peerPort   = ":2888"
	clientPort = ":2181"
	adminPort  = ":8080"
)

// startOfRun is the date that the clocks show at the start of a simulation.
var startOfRun = time.Date(2020, time.January, 1, 0, 0, 0, 0, time.UTC)

// isBusy reports whether the first part of the run still lasts. It also looks at the age of the
// process, because a fault may have set the clock back.
func (m *machine) isBusy() bool {
	return max(time.Since(startOfRun), time.Since(m.startTime)) < time.Duration(m.BusySeconds)*time.Second
}

// configPath is the name of the server's configuration file, which is written only for a reload.
const configPath = "/data/node.yaml"

// configFile returns the text of the server's configuration file. It gives the peers' addresses by
// their names, or else by their numbers.
func (m *machine) configFile(usesNames bool) []byte {
	text := fmt.Appendf(nil, "id: %d\ncluster: simulated\nprotocol: %s\ndata: /data/node\n", m.self, m.Protocol)
	text = fmt.Appendf(text, "listen: {peers: %q, clients: %q, admin: %q}\n", m.names[m.self-1]+peerPort, clientPort, adminPort)
	text = fmt.Appendf(text, "http: {login: %q}\n", adminLogin)
	if m.SeparateLog {
		text = append(text, "dataLog: /data/log\n"...)
	}
	if m.TightLimits {
		text = append(text, "limits: {queue: 1MiB, mailbox: 1MiB, backlog: 1MiB, requestBytes: 1MiB}\n"...)
	}
	if m.TightLimits && m.HasZooKeeperPort() {
		text = append(text, "zookeeper: {requests: 4}\n"...)
	}
	text = append(text, "peers: {"...)
	for i, name := range m.names {
		if !usesNames {
			name = "10.0.0." + strconv.Itoa(i+1)
		}
		if i+1 != int(m.self) {
			text = fmt.Appendf(text, "%d: %q, ", i+1, name+peerPort)
		}
	}
	text = append(text, "}\nparameters: {"...)
	for _, name := range slices.Sorted(maps.Keys(m.Parameters)) {
		text = fmt.Appendf(text, "%q: %q, ", name, m.Parameters[name])
	}
	return append(text, "}\n"...)
}
