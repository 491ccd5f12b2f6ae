package zkport

import (
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"slices"
	"testing"

	"quorumlab/protocols/zookeeper/tree"
)

func TestSubjectsAreWrittenAsInJava(t *testing.T) {
	var (
		cn    = asn1.ObjectIdentifier{2, 5, 4, 3}
		o     = asn1.ObjectIdentifier{2, 5, 4, 10}
		ou    = asn1.ObjectIdentifier{2, 5, 4, 11}
		dc    = asn1.ObjectIdentifier{0, 9, 2342, 19200300, 100, 1, 25}
		email = asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 9, 1}
	)
	const superSubject = "CN=ann,O=shop"
	port := &Port{config: Config{SuperSubject: superSubject}}
	for subject, name := range map[string]pkix.RDNSequence{
		superSubject:                       {{{Type: o, Value: "shop"}}, {{Type: cn, Value: "ann"}}},
		"O=shop,CN=ann":                    {{{Type: cn, Value: "ann"}}, {{Type: o, Value: "shop"}}},
		"CN=ann,CN=x,O=shop":               {{{Type: o, Value: "shop"}}, {{Type: cn, Value: "x"}}, {{Type: cn, Value: "ann"}}},
		`CN=ann\,O\=shop`:                  {{{Type: cn, Value: "ann,O=shop"}}},
		"OU=b,OU=a,DC=org":                 {{{Type: dc, Value: "org"}}, {{Type: ou, Value: "a"}}, {{Type: ou, Value: "b"}}},
		`CN=a+O=\ é b\ `:                   {{{Type: cn, Value: "a"}, {Type: o, Value: " é b "}}},
		"1.2.840.113549.1.9.1=#1603614062": {{{Type: email, Value: asn1.RawValue{Tag: asn1.TagIA5String, Bytes: []byte("a@b")}}}},
	} {
		der, err := asn1.Marshal(name)
		if err != nil {
			t.Fatal(err)
		}
		want := []tree.Identity{{Scheme: "x509", ID: subject}}
		if subject == superSubject {
			want = append(want, tree.Identity{Scheme: "super"})
		}
		if got := port.certificateIdentities(&x509.Certificate{RawSubject: der}); !slices.Equal(got, want) {
			t.Errorf("got %v, want %v", got, want)
		}
	}
}
