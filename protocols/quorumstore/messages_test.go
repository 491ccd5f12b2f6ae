package quorumstore

import (
	"testing"

	"quorumlab/protocols"
)

// A replica acknowledges a key's initial value without a log record, so its disk may be empty.
func TestEmptyDiskHoldsOnlyInitialValues(t *testing.T) {
	if missing := (StoreReply{Key: "k", Versions: []Version{{Value: "first"}}}).CheckDurable(protocols.Disk{}); !missing.IsZero() {
		t.Errorf("the initial value is reported as missing: %s", missing.ID)
	}
	written := Version{Value: "second", Stamp: Stamp{Client: 1}}
	if (StoreReply{Key: "k", Versions: []Version{written}}).CheckDurable(protocols.Disk{}).IsZero() {
		t.Error("a written version counts as durable on an empty disk")
	}
}
