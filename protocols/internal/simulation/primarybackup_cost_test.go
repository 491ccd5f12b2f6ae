package simulation

import (
	"fmt"
	"strings"
	"testing"

	"quorumlab/checker/measure/cost"
	"quorumlab/scenarios/labtest/costtest"
)

// primaryBackupSequentialWrites is a scenario with one write at a time, sent to the primary.
const primaryBackupSequentialWrites = `
name: alone
title: one write at a time
protocol: primarybackup
parameters: {replication: async}
cluster: {nodes: 3}
links: {delay: {constant: 1ms}}
clients:
  - {name: c, at: n1, timeout: 2s}
workload:
  script:
    - {at: 5013ms, client: c, write: x, value: a}
    - {at: 6013ms, client: c, write: x, value: b}
until: 10s
expect: {all: {linearizable: any}}
`

// TestPrimaryBackupCostOfAWrite checks that an asynchronous write waits for no message, and a synchronous write
// for one round trip to the backups. Both fsync at every node. Without replication only the primary
// does.
func TestPrimaryBackupCostOfAWrite(t *testing.T) {
	messages := map[string]int{"none": 0, "async": 1, "sync": 3} // to or from each backup
	forces := map[string]int{"none": 0, "async": 1, "sync": 1}   // of each backup
	for replication, delays := range map[string]int{"none": 0, "async": 0, "sync": 2} {
		for _, nodes := range []int{2, 3, 5} {
			c := costtest.Cost(t, primaryBackupSequentialWrites, "parameters.replication="+replication, "parameters.reads=local", fmt.Sprintf("cluster.nodes=%d", nodes)).Of(cost.Write)
			want := cost.Delays{Role: "primary", Delays: delays, Operations: 2}
			if c.Answered != 2 || len(c.Delays) != 1 || c.Delays[0] != want {
				t.Errorf("%s, %d nodes: delays %+v, want %+v", replication, nodes, c.Delays, want)
			}
			if primary, backups := c.FsyncCount("primary"), c.FsyncCount("backup"); primary != 2 || backups != int64(2*forces[replication]*(nodes-1)) {
				t.Errorf("%s, %d nodes: %+v", replication, nodes, c.Fsyncs)
			}
			if sent := c.MessageCount(); sent != int64(2*messages[replication]*(nodes-1)) {
				t.Errorf("%s, %d nodes: two writes take %d messages: %+v", replication, nodes, sent, c.Messages)
			}
		}
	}
}

// TestPrimaryBackupCostOfARead checks that a confirmed read costs two messages at a backup and none at the
// primary, that a local read costs none, and that no read needs an fsync.
func TestPrimaryBackupCostOfARead(t *testing.T) {
	for _, test := range []struct {
		reads, at, asked string
		delays           int
		messages         int64
	}{
		{"confirmed", "n1", "primary", 0, 0},
		{"confirmed", "n2", "backup", 2, 4},
		{"local", "n1", "primary", 0, 0},
		{"local", "n2", "backup", 0, 0},
	} {
		document := strings.NewReplacer("at: n1", "at: "+test.at, "write: x, value: a", "read: x", "write: x, value: b", "read: y").Replace(primaryBackupSequentialWrites)
		for _, replication := range []string{"async", "sync"} {
			c := costtest.Cost(t, document, "parameters.reads="+test.reads, "parameters.replication="+replication).Of(cost.Read)
			want := cost.Delays{Role: test.asked, Delays: test.delays, Operations: 2}
			if c.Answered != 2 || len(c.Delays) != 1 || c.Delays[0] != want || c.MessageCount() != test.messages || len(c.Fsyncs) != 0 {
				t.Errorf("%s, %s at %s: %d messages %+v, delays %+v, fsyncs %+v",
					replication, test.reads, test.at, c.MessageCount(), c.Messages, c.Delays, c.Fsyncs)
			}
		}
	}
}

// TestPrimaryBackupCostOfASemiSynchronousWrite checks that with wait=alive a write costs one more message per
// backup than with wait=all, because backups answer heartbeats. When a backup fails, one write
// waits for the timeout and later writes do not wait for that backup (as in MySQL after
// rpl_semi_sync_source_timeout).
func TestPrimaryBackupCostOfASemiSynchronousWrite(t *testing.T) {
	document := strings.Replace(primaryBackupSequentialWrites, "workload:", "timeline: [{at: 1s, crash: n3}]\nworkload:", 1)
	for _, test := range []struct {
		wait, document          string
		answered, delays        int
		messages, forced, fsync int64
	}{
		{"all", primaryBackupSequentialWrites, 2, 2, 12, 2, 4},
		{"alive", primaryBackupSequentialWrites, 2, 2, 16, 2, 4},
		{"all", document, 0, 0, 0, 0, 0},
		{"alive", document, 2, 2, 8, 2, 2},
	} {
		c := costtest.Cost(t, test.document, "parameters.replication=sync", "parameters.wait="+test.wait).Of(cost.Write)
		if c.Answered != int64(test.answered) {
			t.Errorf("wait=%s: %d answered, want %d", test.wait, c.Answered, test.answered)
		}
		if test.answered == 0 {
			continue
		}
		want := cost.Delays{Role: "primary", Delays: test.delays, Operations: 2}
		if len(c.Delays) != 1 || c.Delays[0] != want {
			t.Errorf("wait=%s: delays %+v", test.wait, c.Delays)
		}
		if c.MessageCount() != test.messages || c.FsyncCount("primary") != test.forced || c.FsyncCount("backup") != test.fsync {
			t.Errorf("wait=%s: %d messages %+v, fsyncs %+v", test.wait, c.MessageCount(), c.Messages, c.Fsyncs)
		}
	}
}
