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

func TestQuorumStoresAreChosenByRole(t *testing.T) {
	const (
		key   = "ssl.quorum.client.keyStore.location=ck\nssl.quorum.client.keyStore.passwordPath=c\n"
		trust = "ssl.quorum.server.trustStore.location=st\nssl.quorum.server.trustStore.password=d\n"
	)
	accepting := &nodeconfig.TLS{Certificate: "k", KeyPassword: "a", Authority: "st", AuthorityPassword: "d"}
	dialing := &nodeconfig.TLS{Certificate: "ck", KeyPasswordPath: "c", Authority: "t", AuthorityPasswordPath: "b"}
	for lines, want := range map[string][2]*nodeconfig.TLS{
		"ssl.quorum.client.keyStore.location=": {quorumFiles, nil},
		key:                                    {quorumFiles, dialing},
		trust:                                  {accepting, quorumFiles},
		key + trust:                            {accepting, dialing},
	} {
		c, _, err := parseZooCfgText(t, quorumStores+"sslQuorum=true\nadmin.forceHttps=true\n"+lines, "")
		if err != nil || !reflect.DeepEqual([2]*nodeconfig.TLS{c.TLS, c.PeerTLS.Dial}, want) || *c.Admin.TLS != *quorumFiles {
			t.Errorf("%q: %+v, %v", lines, c, err)
		}
	}
}

const (
	withPrometheus = minimalZooCfg + "metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider\n"
	secureMetrics  = withPrometheus + "metricsProvider.httpsPort=9\nmetricsProvider.ssl.keyStore.location=k\n"
)

func TestMetricsTLSIsRead(t *testing.T) {
	const trust, optional = "metricsProvider.ssl.trustStore.location=t\n", "metricsProvider.ssl.need.client.auth=false\n"
	type result struct {
		address, clientAuth string
		hasTLS, isUnified   bool
	}
	for text, want := range map[string]result{
		withPrometheus + "metricsProvider.httpsPort=-1":                                    {"0.0.0.0:7000", "", false, false},
		secureMetrics + trust:                                                              {"0.0.0.0:9", "", true, false},
		secureMetrics + trust + "metricsProvider.httpPort=-1":                              {"0.0.0.0:9", "", true, false},
		secureMetrics + trust + "metricsProvider.httpPort=9\nmetricsProvider.httpHost=::1": {"[::1]:9", "", true, true},
		secureMetrics + trust + "metricsProvider.ssl.want.client.auth=false":               {"0.0.0.0:9", "", true, false},
		secureMetrics + trust + optional:                                                   {"0.0.0.0:9", "want", true, false},
		secureMetrics + trust + optional + "metricsProvider.ssl.want.client.auth=false":    {"0.0.0.0:9", "none", true, false},
		secureMetrics + optional:                                                           {"0.0.0.0:9", "none", true, false},
	} {
		c, _, err := parseZooCfgText(t, text, "")
		if err != nil || (result{c.Listen.Metrics, c.Metrics.ClientAuth, c.Metrics.TLS != nil, c.Metrics.Unified}) != want {
			t.Errorf("%q: %+v, %v", text, c, err)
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
		good + files + "peerTLS: {dial: {certificate: a}}":            "an authority",
		good + "metrics: {clientAuth: need}":                          "needs tls and listen.metrics",
		secureMetrics + "metricsProvider.httpPort=8":                  "only one port",
		secureMetrics: "and metricsProvider.ssl.trustStore.location",
		secureMetrics + "metricsProvider.ssl.keyStore.type=BCFKS":    "is not supported",
		withPrometheus + "metricsProvider.ssl.need.client.auth=true": "no effect without HTTPS",
		minimalZooCfg + "client.secure=true":                         "no client port has TLS",
	} {
		if _, err := nodeconfig.Parse("file", []byte(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %s", text, err, want)
		}
	}
}
