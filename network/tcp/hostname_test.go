package tcp

import (
	"crypto/x509"
	"crypto/x509/pkix"
	"net"
	"testing"
)

func TestHostsAreMatchedAsInZooKeeper(t *testing.T) {
	for _, test := range []struct {
		commonName, dnsName, ip, host string
		want                          bool
	}{
		{dnsName: "ZK1.example.com", host: "zk1.example.com.", want: true},
		{dnsName: "zk1", host: "zk10"},
		{dnsName: "*.example.com", host: "zk1.example.com", want: true},
		{dnsName: "*.example.com", host: "a.zk1.example.com"},
		{dnsName: "zk*.example.com", host: "zk1.example.com", want: true},
		{dnsName: "zk*.example.com", host: "web.example.com"},
		{dnsName: "*.0.0.1", host: "10.0.0.1"},
		{dnsName: "*", host: ""},
		{ip: "::1", host: "0:0:0:0:0:0:0:1", want: true},
		{ip: "10.0.0.1", host: "10.0.0.2"},
		{commonName: "zk1", host: "zk1", want: true},
		{commonName: "zk1", dnsName: "zk2", host: "zk1"},
		{commonName: "zk1", ip: "10.0.0.1", host: "zk1"},
	} {
		certificate := &x509.Certificate{Subject: pkix.Name{CommonName: test.commonName}}
		if test.dnsName != "" {
			certificate.DNSNames = []string{test.dnsName}
		}
		if test.ip != "" {
			certificate.IPAddresses = []net.IP{net.ParseIP(test.ip)}
		}
		if isForHost(certificate, test.host) != test.want {
			t.Errorf("%+v: got the opposite", test)
		}
	}
}

func TestNameAndAddressOfAHostStandForEachOther(t *testing.T) {
	byName, byAddress := &x509.Certificate{DNSNames: []string{"localhost"}}, &x509.Certificate{IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}}
	identity := TLSIdentity{Name: HostName}
	if err := identity.verifyName(byName, 1, "test", "127.0.0.1:1"); err != nil {
		t.Error(err)
	}
	identity.NoReverseLookup = true
	if identity.verifyName(byName, 1, "test", "127.0.0.1:1") == nil {
		t.Error("a reverse lookup was used")
	}
	if err := identity.verifyName(byAddress, 1, "test", "localhost:1"); err != nil {
		t.Error(err)
	}
}
