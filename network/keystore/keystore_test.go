package keystore_test

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"log/slog"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	jks "github.com/pavlo-v-chernykh/keystore-go/v4"
	"software.sslmate.com/src/go-pkcs12"

	"quorumlab/checker/effort"
	"quorumlab/network/keystore"
)

// must returns value, and panics if there is an error.
func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func write(t testing.TB, name string, content []byte) {
	t.Helper()
	if err := os.WriteFile(name, content, 0o600); err != nil {
		t.Fatal(err)
	}
}

// issue returns a certificate for a new key. It is self-signed if issuer is nil. Package tcp can do the
// same, but importing it would make go test compile it once more.
func issue(template, issuer *x509.Certificate, issuerKey *ecdsa.PrivateKey) (*x509.Certificate, *ecdsa.PrivateKey) {
	key := must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))
	template.Subject.CommonName = "node"
	template.NotBefore, template.NotAfter = time.Now().Add(-time.Hour), time.Now().AddDate(1, 0, 0)
	if issuer == nil {
		template.Subject.CommonName = "authority"
		issuer, issuerKey = template, key
	}
	return must(x509.ParseCertificate(must(x509.CreateCertificate(rand.Reader, template, issuer, key.Public(), issuerKey)))), key
}

func encodePEM(blockType string, content []byte) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: blockType, Bytes: content})
}

// writeStores writes a new key and its authority into the current folder, in every format. The
// password is "sécret".
func writeStores(t testing.TB) (leaf, root *x509.Certificate) {
	t.Helper()
	root, rootKey := issue(&x509.Certificate{IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign}, nil, nil)
	leaf, key := issue(&x509.Certificate{DNSNames: []string{"node"}, KeyUsage: x509.KeyUsageDigitalSignature}, root, rootKey)
	encodedKey := must(x509.MarshalPKCS8PrivateKey(key))
	write(t, "key.pem", append(encodePEM("PRIVATE KEY", encodedKey), encodePEM("CERTIFICATE", leaf.Raw)...))
	write(t, "trust.pem", encodePEM("CERTIFICATE", root.Raw))
	write(t, "password", []byte("sécret\n"))
	write(t, "key.p12", must(pkcs12.Modern2023.Encode(key, leaf, []*x509.Certificate{root}, "sécret")))
	write(t, "reversed-p12.jks", must(pkcs12.LegacyRC2.Encode(key, root, []*x509.Certificate{leaf}, "sécret")))
	write(t, "trust.p12", must(pkcs12.Modern2023.EncodeTrustStore([]*x509.Certificate{root}, "sécret")))

	store, latin1 := jks.New(), []byte("s\xe9cret")
	chain := []jks.Certificate{{Type: "X.509", Content: leaf.Raw}, {Type: "X.509", Content: root.Raw}}
	var keyOnly, both bytes.Buffer
	if err := errors.Join(
		store.SetPrivateKeyEntry("key", jks.PrivateKeyEntry{PrivateKey: encodedKey, CertificateChain: chain}, latin1),
		store.Store(&keyOnly, latin1),
		store.SetTrustedCertificateEntry("ca", jks.TrustedCertificateEntry{Certificate: chain[1]}),
		store.Store(&both, latin1),
	); err != nil {
		t.Fatal(err)
	}
	write(t, "key.jks", keyOnly.Bytes())
	write(t, "both.jks", both.Bytes())
	return leaf, root
}

func poolOf(certificates ...*x509.Certificate) *x509.CertPool {
	pool := x509.NewCertPool()
	for _, certificate := range certificates {
		pool.AddCert(certificate)
	}
	return pool
}

func TestEveryFormatIsRead(t *testing.T) {
	t.Chdir(t.TempDir())
	leaf, root := writeStores(t)
	for _, test := range []struct {
		keyStore, trustStore string
		trusted              *x509.CertPool
	}{
		{"key.pem", "trust.pem", poolOf(root)},
		{"key.p12", "trust.p12", poolOf(root)},
		{"reversed-p12.jks", "", poolOf()},
		{"both.jks", "both.jks", poolOf(leaf, root)},
		// The issuer in a key's chain is not trusted.
		{"key.jks", "key.jks", poolOf(leaf)},
		{"key.p12", "key.p12", poolOf(leaf)},
	} {
		got, err := keystore.Load(keystore.Files{
			Certificate: test.keyStore, KeyPassword: "overridden", KeyPasswordPath: "password", Authority: test.trustStore, AuthorityPassword: "sécret",
		})
		if err != nil {
			t.Errorf("%s and %s: %v", test.keyStore, test.trustStore, err)
		} else if !bytes.Equal(got.Certificate.Certificate[0], leaf.Raw) || !got.Expiry.Equal(slices.MinFunc([]time.Time{leaf.NotAfter, root.NotAfter}, time.Time.Compare)) || !got.Trusted.Equal(test.trusted) {
			t.Errorf("%s and %s give the wrong certificates", test.keyStore, test.trustStore)
		}
	}
}

func TestErrorsNameTheFieldToCorrect(t *testing.T) {
	t.Chdir(t.TempDir())
	writeStores(t)
	write(t, "wrong", []byte("hunter2"))
	write(t, "cut.jks", must(os.ReadFile("key.jks"))[:100])
	for files, want := range map[keystore.Files]keystore.Field{
		{Certificate: "key.p12", KeyPassword: "hunter2"}:                          keystore.FieldKeyPassword,
		{Certificate: "key.jks", KeyPassword: "hunter2"}:                          keystore.FieldKeyPassword,
		{Certificate: "key.jks", KeyPassword: "sécret", KeyPasswordPath: "wrong"}: keystore.FieldKeyPasswordPath,
		{Certificate: "key.jks", KeyPasswordPath: "missing"}:                      keystore.FieldKeyPasswordPath,
		{Certificate: "key.p12"}:                                                  keystore.FieldCertificate,
		{Certificate: "trust.p12", KeyPassword: "sécret"}:                         keystore.FieldCertificate,
		{Certificate: "cut.jks", KeyPassword: "sécret"}:                           keystore.FieldCertificate,
		{Certificate: "trust.pem", Key: "missing"}:                                keystore.FieldKey,
		{Authority: "trust.p12", AuthorityPassword: "hunter2"}:                    keystore.FieldAuthorityPassword,
		{Authority: "both.jks", AuthorityPasswordPath: "wrong"}:                   keystore.FieldAuthorityPasswordPath,
		{Protocols: "TLSv1.1"}:                                                    keystore.FieldProtocols,
		{CipherSuites: "TLS_RSA_WITH_RC4_128_SHA"}:                                keystore.FieldCipherSuites,
		{Protocols: "TLSv1.3", CipherSuites: "TLS_AES_256_GCM_SHA384"}:            keystore.FieldCipherSuites,
		{Authority: "wrong"}:                                                      keystore.FieldAuthority,
	} {
		_, err := keystore.Load(files)
		if invalid, ok := errors.AsType[*keystore.Error](err); !ok || invalid.Field != want || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%+v: got %#v, want an error in %s", files, err, want)
		}
	}
}

func TestStoresAreDecodedOnlyAfterAChange(t *testing.T) {
	t.Chdir(t.TempDir())
	writeStores(t)
	var log strings.Builder
	stores := must(keystore.NewReloader(keystore.Files{Certificate: "key.p12", KeyPasswordPath: "password"}, slog.New(slog.NewTextHandler(&log, nil))))
	first := stores.Current()
	if stores.Current() != first {
		t.Error("an unchanged store was decoded again")
	}
	write(t, "password", []byte("wrong"))
	for range 3 {
		if stores.Current() != first {
			t.Error("an unusable store has replaced the former one")
		}
	}
	if count := strings.Count(log.String(), "level=ERROR"); count != 1 {
		t.Errorf("the unusable store was decoded %d times", count)
	}
	if leaf, _ := writeStores(t); !stores.Current().Certificate.Leaf.Equal(leaf) {
		t.Error("the new certificate is not used")
	}
}

// Which certificates a PKCS12 file with a key trusts is inferred from how keytool writes it.
func TestStoresFromKeytoolAndOpenSSL(t *testing.T) {
	if _, err := exec.LookPath("keytool"); err != nil || !effort.Long() {
		t.Skip("this test needs keytool, openssl and QUORUMLAB_LARGE=1")
	}
	t.Chdir(t.TempDir())
	_, other := writeStores(t)
	write(t, "other.pem", must(os.ReadFile("trust.pem")))
	leaf, root := writeStores(t)
	const (
		export    = "openssl pkcs12 -export -in key.pem -passout pass:secret -out store"
		withChain = export + " -certfile trust.pem"
		keytool   = " && keytool -J-XX:TieredStopAtLevel=1 -noprompt -keystore store -storepass secret "
		addRoot   = keytool + "-importcert -alias root -file trust.pem"
		addOther  = keytool + "-importcert -alias other -file other.pem"
	)
	for script, want := range map[string]*x509.CertPool{
		withChain:                   poolOf(leaf),
		withChain + addRoot:         poolOf(leaf, root),
		withChain + addOther:        poolOf(leaf, other),
		export + addRoot:            poolOf(leaf, root),
		export + addRoot + addOther: poolOf(leaf, root, other),
		export + addOther + addRoot: poolOf(leaf, root, other),
	} {
		if output, err := exec.Command("sh", "-c", script).CombinedOutput(); err != nil {
			t.Fatalf("%s: %v: %s", script, err, output)
		}
		got, err := keystore.Load(keystore.Files{Certificate: "store", KeyPassword: "secret", Authority: "store", AuthorityPassword: "secret"})
		if err != nil || !got.Certificate.Leaf.Equal(leaf) || !got.Trusted.Equal(want) {
			t.Errorf("%s: wrong certificates, or the error %v", script, err)
		}
	}
}

func TestTrustStoreIsReloadedWithoutTheKeyStore(t *testing.T) {
	t.Chdir(t.TempDir())
	leaf, _ := writeStores(t)
	write(t, "own.pem", must(os.ReadFile("key.pem")))
	stores := must(keystore.NewReloader(keystore.Files{Certificate: "own.pem", Authority: "trust.pem"}, slog.New(slog.DiscardHandler)))
	if err := os.Remove("own.pem"); err != nil {
		t.Fatal(err)
	}
	stores.Current()
	_, root := writeStores(t)
	if got := stores.Current(); !got.Certificate.Leaf.Equal(leaf) || !got.Trusted.Equal(poolOf(root)) {
		t.Error("want the former key, and only the new authority")
	}
}
