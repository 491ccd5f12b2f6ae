package keystore

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"testing"
	"time"
)

func TestExpiryCoversTheWholeChain(t *testing.T) {
	public, private, _ := ed25519.GenerateKey(nil)
	issue := func(name, issuer string, year int) *x509.Certificate {
		template := &x509.Certificate{Subject: pkix.Name{CommonName: name}, NotAfter: time.Date(year, 1, 1, 0, 0, 0, 0, time.UTC)}
		der, err := x509.CreateCertificate(rand.Reader, template, &x509.Certificate{Subject: pkix.Name{CommonName: issuer}}, public, private)
		if err != nil {
			t.Fatal(err)
		}
		return parseCertificates([][]byte{der})[0]
	}
	type list = []*x509.Certificate
	leaf, middle, root := issue("leaf", "middle", 2040), issue("middle", "root", 2050), issue("root", "root", 2060)
	oldMiddle, oldRoot := issue("middle", "root", 2030), issue("root", "root", 2020)
	for name, test := range map[string]struct {
		shown, trusted list
		want           int
	}{
		"the leaf":               {list{leaf, middle}, list{root}, 2040},
		"a shown intermediate":   {list{leaf, oldMiddle}, list{root, middle}, 2030},
		"a trusted intermediate": {list{leaf}, list{root, oldMiddle}, 2030},
		"the root":               {list{leaf, middle}, list{oldRoot}, 2020},
		"a renewed root":         {list{leaf, middle}, list{oldRoot, root}, 2040},
		"an unrelated authority": {list{leaf, middle}, list{issue("other", "other", 2010), root}, 2040},
	} {
		if got := chainExpiry(test.shown, test.trusted).Year(); got != test.want {
			t.Errorf("%s: the chain expires in %d, want %d", name, got, test.want)
		}
	}
}
