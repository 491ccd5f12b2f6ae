package peerlogin

import (
	"testing"

	"quorumlab/network/server/internal/kerberos"
)

func TestOnlyServersPrincipalsAreAdmitted(t *testing.T) {
	p := Principals{Self: kerberos.Principal{Primary: "zookeeper", Host: "zk1", Realm: "R"}, Hosts: []string{"ZK2", ""}}
	for text, want := range map[string]bool{
		"zookeeper/zk1@R": true, "zookeeper/zk2@R": true,
		"zookeeper/zk3@R": false, "zookeeper@R": false, "hbase/zk2@R": false, "zookeeper/zk2@OTHER": false, "ann@R": false,
	} {
		if peer, err := kerberos.ParsePrincipal(text, ""); err != nil || p.admits(peer) != want {
			t.Errorf("%s: want %t, %v", text, want, err)
		}
	}
}
