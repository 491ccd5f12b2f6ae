package zkport_test

import (
	"bufio"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/hex"
	"testing"

	"quorumlab/network/server/internal/zkport"
	service "quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/jute"
	"quorumlab/protocols/zookeeper/tree"
)

// selfSigned returns a certificate whose encoded subject is given in hexadecimal.
func selfSigned(t *testing.T, subject string) []tls.Certificate {
	t.Helper()
	raw, err := hex.DecodeString(subject)
	if err != nil {
		t.Fatal(err)
	}
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	template := &x509.Certificate{RawSubject: raw}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}
	return []tls.Certificate{{Certificate: [][]byte{der}, PrivateKey: key}}
}

// A client's identity is the subject of its certificate as Java writes it, so that ZooKeeper's ACLs
// keep their meaning. The IDs are those of X500Principal.getName in Java 17, except for the last two.
func TestSubjectsAreWrittenAsInJava(t *testing.T) {
	tests := []struct{ subject, id string }{
		{"3022310a3008060355040313016b3114301206092a864886f70d01090116056140622e63", "1.2.840.113549.1.9.1=#16056140622e63,CN=k"},
		{"303a31133011060a0992268993f22c6401191603636f6d31173015060a0992268993f22c64011916076578616d706c65310a3008060355040313016b", "CN=k,DC=example,DC=com"},
		{"3025310a3008060355040313016b310a3008060355040a130178310b3009060355040613025553", "C=US,O=x,CN=k"},
		{"3024310a3008060355040b130162310a3008060355040b130161310a3008060355040313016b", "CN=k,OU=a,OU=b"},
		{"301c310e300c060355040313055573657273310a3008060355040313016b", "CN=k,CN=Users"},
		{"3041310a30080603550408130174310a3008060355040713016c310a30080603550409130173311b3008060355040313016b300f060a0992268993f22c640101130137", "CN=k+UID=7,STREET=s,L=l,ST=t"},
		{"3018310a3008060355040313016b310a30080603550405130131", "2.5.4.5=#130131,CN=k"},
		{"30163114301206035504030c0b612c3d2b3c3e233b225c62", `CN=a\,\=\+\<\>\#\;\"\\b`},
		{"30123110300e06035504030c0720206120622020", `CN=\ \ a b\ \ `},
		{"300e310c300a06035504030c03610062", `CN=a\00b`},
		{"300f310d300b06035504030c04c3bc0a61", "CN=ü\na"},
		{"300c310a30080603550403120131", "CN=#120131"},
		{"300c310a300806035504031401fc", "CN=ü"},
		{"300f310d300b06035504031e04006100fc", "CN=aü"},
	}
	s := newFixture(t, zkport.Config{TLS: &tls.Config{Certificates: selfSigned(t, tests[0].subject), ClientAuth: tls.RequireAnyClientCert}})
	for i, test := range tests {
		c := s.dial()
		c.conn = tls.Client(c.conn, &tls.Config{InsecureSkipVerify: true, Certificates: selfSigned(t, test.subject)})
		c.in = bufio.NewReader(c.conn)
		c.write(jute.AppendConnectRequest(nil, service.ConnectRequest{Timeout: 5000}))
		c.read()
		if got := s.node.hellos[i].Identities[1]; got != (tree.Identity{Scheme: "x509", ID: test.id}) {
			t.Errorf("the client is %q, want %q", got, test.id)
		}
	}
}
