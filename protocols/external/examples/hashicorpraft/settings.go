package main

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/hashicorp/raft"
)

// settings holds a value for each key of settingChoices.
type settings map[string]string

// settingChoices lists the values of the scenario's `protocol.settings`, with the default first. The
// defaults avoid many known findings, so that a sweep can find others. README.md explains them.
var settingChoices = map[string][]string{
	"reads":      {"log", "verify"},
	"leaving":    {"remove", "demote"},
	"two-voters": {"transfer", "leave"},
	"heartbeats": {"queued", "fast-path"},
	"snapshots":  {"synced", "plain"},
	"store":      {"monotonic", "gaps"},
	"pipeline":   {"off", "on"},
	"bug":        {"none", "no-fsync"},
}

// parseSettings validates the given settings, and adds the defaults.
func parseSettings(given map[string]string) (settings, error) {
	for key, value := range given {
		if !slices.Contains(settingChoices[key], value) {
			return nil, fmt.Errorf("unknown setting %s=%s; the choices are %v", key, value, settingChoices)
		}
	}
	s := settings{}
	for key, choices := range settingChoices {
		s[key] = cmp.Or(given[key], choices[0])
	}
	return s, nil
}

// maxRPCsInFlight returns the transport's option for the setting `pipeline`.
func (s settings) maxRPCsInFlight() int {
	if s["pipeline"] == "off" {
		return 1
	}
	return raft.DefaultMaxRPCsInFlight
}

// wrapTransport applies the setting `heartbeats`.
func (s settings) wrapTransport(transport *raft.NetworkTransport) raft.Transport {
	if s["heartbeats"] == "queued" {
		return queuedTransport{transport}
	}
	return transport
}

// queuedTransport passes heartbeats to the library's main goroutine, like all other requests.
type queuedTransport struct{ *raft.NetworkTransport }

// SetHeartbeatHandler does nothing. A transport "can simply ignore the call" (raft.Transport).
func (queuedTransport) SetHeartbeatHandler(func(raft.RPC)) {}

// wrapLog applies the setting `store`.
func (s settings) wrapLog(logs raft.LogStore) raft.LogStore {
	if s["store"] == "monotonic" {
		return monotonicStore{logs}
	}
	return logs
}

// monotonicStore makes the library delete the whole log when it installs a snapshot.
type monotonicStore struct{ raft.LogStore }

// IsMonotonic implements raft.MonotonicLogStore.
func (monotonicStore) IsMonotonic() bool { return true }

// wrapSnapshots applies the setting `snapshots`.
func (s settings) wrapSnapshots(files *raft.FileSnapshotStore) raft.SnapshotStore {
	if s["snapshots"] == "synced" {
		// The previous process may have crashed between a snapshot's rename and the fsync.
		exitOnError(syncFolder(filepath.Join(dataFolder, "snapshots")))
		return syncedSnapshots{files}
	}
	return files
}

// syncedSnapshots adds the fsync of a snapshot's own folder, which FileSnapshotStore leaves out.
type syncedSnapshots struct{ *raft.FileSnapshotStore }

// Create begins a snapshot, and makes the names of its two files durable.
func (s syncedSnapshots) Create(version raft.SnapshotVersion, index, term uint64,
	configuration raft.Configuration, configurationIndex uint64, transport raft.Transport,
) (raft.SnapshotSink, error) {
	sink, err := s.FileSnapshotStore.Create(version, index, term, configuration, configurationIndex, transport)
	if err != nil {
		return nil, err
	}
	return sink, syncFolder(filepath.Join(dataFolder, "snapshots", sink.ID()+".tmp"))
}
