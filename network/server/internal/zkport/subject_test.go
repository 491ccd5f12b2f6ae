package zkport

import (
	"slices"
	"testing"

	"quorumlab/protocols/zookeeper/tree"
)

func TestOnlyTheSuperSubjectPassesAllACLs(t *testing.T) {
	for _, test := range []struct {
		superSubject, subject string
		isSuper               bool
	}{{"CN=ann,O=shop", "CN=ann,O=shop", true}, {"CN=ann,O=shop", "O=shop,CN=ann", false}, {"", "", false}} {
		port := &Port{config: Config{SuperSubject: test.superSubject}}
		if who := port.identitiesOfSubject(test.subject); slices.Contains(who, tree.Identity{Scheme: "super"}) != test.isSuper {
			t.Errorf("%+v: got %v", test, who)
		}
	}
}
