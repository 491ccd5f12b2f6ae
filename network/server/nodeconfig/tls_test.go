package nodeconfig_test

import (
	"reflect"
	"strings"
	"testing"

	"quorumlab/network/server/nodeconfig"
	"quorumlab/network/tcp"
)

const quorumStores = minimalZooCfg + "ssl.quorum.keyStore.location=k\nssl.quorum.keyStore.password=a\nssl.quorum.keyStore.type=jks\n" +
	"ssl.quorum.trustStore.location=t\nssl.quorum.trustStore.passwordPath=b\nadmin.serverPort=8080\n"

var quorumFiles = &nodeconfig.TLS{Certificate: "k", KeyPassword: "a", Authority: "t", AuthorityPasswordPath: "b"}

func TestQuorumTLSIsRead(t *testing.T) {
	for lines, want := range map[string]nodeconfig.PeerTLS{
		"sslQuorum=true":                                              {Name: tcp.HostName},
		"portUnification=true":                                        {Name: tcp.HostName, Unified: true, DialPlain: true},
		"sslQuorum=true\nportUnification=true":                        {Name: tcp.HostName, Unified: true},
		"sslQuorum=true\nssl.quorum.hostnameVerification=false":       {Name: tcp.AnyName},
		"sslQuorum=true\nssl.quorum.clientHostnameVerification=false": {Name: tcp.DialedHostName},
		"sslQuorum=true\nssl.quorum.allowReverseDnsLookup=false":      {Name: tcp.HostName, NoReverseLookup: true},
		"sslQuorum=true\nssl.quorum.clientAuth=none":                  {Name: tcp.HostName, ServerUsageSuffices: true},
	} {
		c, _, err := parseZooCfgText(t, quorumStores+lines, "")
		if err != nil || c.PeerTLS != want || !reflect.DeepEqual(c.TLS, quorumFiles) || c.Admin.TLS != nil {
			t.Errorf("%q: %+v, %v", lines, c, err)
		}
	}
}

func TestAdminTLSIsRead(t *testing.T) {
	for lines, want := range map[string]nodeconfig.Admin{
		"admin.forceHttps=false":                            {},
		"admin.portUnification=true":                        {TLS: quorumFiles, Unified: true},
		"admin.forceHttps=true\nadmin.portUnification=true": {TLS: quorumFiles},
		"admin.forceHttps=true\nadmin.needClientAuth=true":  {TLS: quorumFiles, NeedClientAuth: true},
	} {
		c, _, err := parseZooCfgText(t, quorumStores+lines, "")
		if err != nil || !reflect.DeepEqual(c.Admin, want) || c.TLS != nil {
			t.Errorf("%q: %+v, %v", lines, c, err)
		}
	}
}

func TestListsOfAlgorithmsAreRead(t *testing.T) {
	c, _, err := parseZooCfgText(t, quorumStores+"sslQuorum=true\nssl.quorum.enabledProtocols=a\nssl.quorum.ciphersuites=b\nssl.ciphersuites=c", "")
	if err != nil || c.TLS.Protocols != "a" || c.TLS.CipherSuites != "b" {
		t.Errorf("%+v, %v", c, err)
	}
}

func TestSuperSubjectIsRead(t *testing.T) {
	c, _, err := parseZooCfgText(t, minimalZooCfg+"X509AuthenticationProvider.superUser=CN=ops,O=Example", "")
	if err != nil || c.ZooKeeper.SuperSubject != "CN=ops,O=Example" {
		t.Errorf("%+v, %v", c, err)
	}
}

func TestIncompleteTLSIsRefused(t *testing.T) {
	const files = "tls: {certificate: a, authority: b}\n"
	for text, want := range map[string]string{
		good + "peerTLS: {name: host}":                                "peerTLS needs tls",
		good + files + "peerTLS: {name: hosts}":                       "name cannot be",
		good + files + "peerTLS: {dialPlain: true}":                   "needs unified",
		good + "admin: {needClientAuth: true}":                        "need tls",
		good + "admin: {needClientAuth: true, tls: {certificate: a}}": "an authority",
		minimalZooCfg + "admin.serverPort=1\nadmin.forceHttps=true":   "needs ssl.quorum.keyStore.location",
		quorumStores + "sslQuorum=true\nquorumlab.tls.key=a":          "both configure",
		minimalZooCfg + "client.secure=true":                          "no client port has TLS",
	} {
		if _, err := nodeconfig.Parse("file", []byte(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %s", text, err, want)
		}
	}
}
