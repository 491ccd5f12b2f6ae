package server

import (
	"testing"

	"quorumlab/network/server/internal/kerberos"
	"quorumlab/network/server/nodeconfig"
	"quorumlab/protocols"
)

func TestSharedPrincipalIsNoticed(t *testing.T) {
	for _, test := range []struct {
		principalHost, ownAddress string
		hasTLS, isUnified         bool
		mayBeShared               bool
	}{
		{principalHost: "zk1.example.com", ownAddress: "zk1.example.com:2888"},
		{principalHost: "ZK1.example.com", ownAddress: "zk1:2888"},
		{principalHost: "zk10.example.com", ownAddress: "zk1:2888", mayBeShared: true},
		{principalHost: "localhost", ownAddress: "localhost:2888", mayBeShared: true},
		{principalHost: "ensemble.example.com", ownAddress: ":2888", mayBeShared: true},
		{principalHost: "ensemble.example.com", ownAddress: "zk1:2888", hasTLS: true},
		{principalHost: "ensemble.example.com", ownAddress: "zk1:2888", hasTLS: true, isUnified: true, mayBeShared: true},
	} {
		s := &server{config: &nodeconfig.Config{Peers: map[protocols.NodeID]string{2: "zk2:2888"}}}
		s.config.Listen.Peers, s.config.ZooKeeper.Unified = test.ownAddress, test.isUnified
		if test.hasTLS {
			s.config.ZooKeeper.TLS = &nodeconfig.TLS{}
		}
		s.kerberos.clients = &kerberos.Credentials{Principal: kerberos.Principal{Primary: "zookeeper", Host: test.principalHost}}
		if got := s.mayShareClientPrincipal(); got != test.mayBeShared {
			t.Errorf("%+v: got %t", test, got)
		}
	}
}
