package keystore

import (
	"bytes"
	"crypto"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"slices"
	"strings"

	jks "github.com/pavlo-v-chernykh/keystore-go/v4"
	"software.sslmate.com/src/go-pkcs12"
)

var (
	errFormat = errors.New("the file is not in PEM, PKCS12 or JKS")
	errNoKey  = errors.New("the file has no private key with its certificate")
)

// isJKS reports whether data begins with the magic number of JKS.
func isJKS(data []byte) bool { return bytes.HasPrefix(data, []byte{0xfe, 0xed, 0xfe, 0xed}) }

// isPKCS12 reports whether data begins with a long ASN.1 sequence, which no text does.
func isPKCS12(data []byte) bool { return len(data) > 1 && data[0] == 0x30 && data[1] >= 0x80 }

// isPEM reports whether data contains the start of a PEM block.
func isPEM(data []byte) bool { return bytes.Contains(data, []byte("-----BEGIN ")) }

// decodeKeyStore returns the private key and the certificate chain in a key store. If the store is
// in PEM, the key is taken from keyPEM.
func decodeKeyStore(data, keyPEM []byte, password string) (tls.Certificate, error) {
	switch {
	case isJKS(data):
		return decodeJKSKey(data, password)
	case isPKCS12(data):
		key, certificates, err := decodePKCS12(data, password)
		if err != nil {
			return tls.Certificate{}, err
		}
		return newKeyPair(key, certificates)
	case !isPEM(data):
		return tls.Certificate{}, errFormat
	case bytes.Contains(keyPEM, []byte("BEGIN ENCRYPTED PRIVATE KEY")), bytes.Contains(keyPEM, []byte("Proc-Type: 4,ENCRYPTED")):
		return tls.Certificate{}, errors.New("an encrypted key in PEM is not supported; convert it with openssl pkcs12 -export")
	}
	return tls.X509KeyPair(data, keyPEM)
}

// decodeTrustStore returns the certificates that a trust store trusts. As in Java, those are its
// trusted entries and the certificate of each private key, but not the issuers in that key's chain.
func decodeTrustStore(data []byte, password string) (trusted []*x509.Certificate, err error) {
	switch {
	case isJKS(data):
		trusted, err = decodeJKSTrust(data, password)
	case isPKCS12(data):
		trusted, err = decodePKCS12Trust(data, password)
	case isPEM(data):
		for block, rest := pem.Decode(data); block != nil; block, rest = pem.Decode(rest) {
			if block.Type == "CERTIFICATE" {
				trusted = append(trusted, parseCertificates([][]byte{block.Bytes})...)
			}
		}
	default:
		err = errFormat
	}
	if err == nil && len(trusted) == 0 {
		err = errors.New("the file has no certificate")
	}
	return trusted, err
}

// indexOfKey returns the index of the first certificate for a private key, or -1.
func indexOfKey(key crypto.PrivateKey, certificates []*x509.Certificate) int {
	signer, ok := key.(crypto.Signer)
	if !ok {
		return -1
	}
	public, ok := signer.Public().(interface{ Equal(crypto.PublicKey) bool })
	return slices.IndexFunc(certificates, func(c *x509.Certificate) bool { return ok && public.Equal(c.PublicKey) })
}

// newKeyPair joins a private key with its chain. The certificates may be in any order, and may
// include others.
func newKeyPair(key crypto.PrivateKey, certificates []*x509.Certificate) (tls.Certificate, error) {
	i := indexOfKey(key, certificates)
	if i < 0 {
		return tls.Certificate{}, errNoKey
	}
	pair := tls.Certificate{PrivateKey: key, Leaf: certificates[i]}
	for _, certificate := range buildChain(pair.Leaf, certificates) {
		pair.Certificate = append(pair.Certificate, certificate.Raw)
	}
	return pair, nil
}

// decodePKCS12 returns the only private key of a PKCS12 file, and all its certificates in their order.
func decodePKCS12(data []byte, password string) (crypto.PrivateKey, []*x509.Certificate, error) {
	if err := checkIterations(data); err != nil {
		return nil, nil, err
	}
	key, first, others, err := pkcs12.DecodeChain(data, password)
	if errors.Is(err, pkcs12.ErrIncorrectPassword) || errors.Is(err, pkcs12.ErrDecryption) {
		return nil, nil, ErrPassword
	} else if err != nil {
		return nil, nil, fmt.Errorf("expected one RSA, EC or Ed25519 key with its certificate: %w", err)
	}
	return key, append([]*x509.Certificate{first}, others...), nil
}

// trustedEntryOID is the attribute with which Java marks a trusted certificate in a PKCS12 file.
const trustedEntryOID = "2.16.840.1.113894.746875.1.1"

// decodePKCS12Trust returns the certificates that a PKCS12 file trusts.
//
// If the file also has a key, the library does not say which certificates are marked as trusted.
// Trusting them all would admit everybody who has a certificate from the key's issuer, which may be
// a public authority. So the marks are inferred from the order in which keytool writes: a key's
// chain is contiguous, and an issuer that is also a trusted entry appears a second time.
func decodePKCS12Trust(data []byte, password string) ([]*x509.Certificate, error) {
	if err := checkIterations(data); err != nil {
		return nil, err
	}
	trusted, trustErr := pkcs12.DecodeTrustStore(data, password)
	if trustErr == nil {
		return trusted, nil
	}
	key, all, err := decodePKCS12(data, password)
	if errors.Is(err, ErrPassword) {
		return nil, err
	}
	leaf := indexOfKey(key, all)
	if leaf < 0 {
		return nil, fmt.Errorf("expected certificates that were added with keytool -importcert, and at most one key: %w", trustErr)
	}
	end := leaf + 1
	for end < len(all) && isIssuedBy(all[end-1], all[end]) {
		end++
	}
	//lint:ignore SA1019 Only ToPEM looks at the attributes: it fails on the mark of a trusted entry.
	_, err = pkcs12.ToPEM(data, password)
	switch {
	case err == nil: // Nothing is marked.
		return all[leaf : leaf+1], nil
	case end-leaf == len(all) && strings.Contains(err.Error(), trustedEntryOID): // The trusted entries are the issuers.
		return all, nil
	}
	return slices.Delete(all, leaf+1, end), nil
}

// encodeJKSPassword returns a password in Latin-1, because the library takes each byte for one of
// Java's characters. A password with any other character cannot match.
func encodeJKSPassword(password string) (encoded []byte) {
	for _, character := range password {
		encoded = append(encoded, byte(character))
	}
	return encoded
}

// openJKS parses a JKS file and checks its integrity.
func openJKS(data []byte, password string) (jks.KeyStore, error) {
	store := jks.New(jks.WithOrderedAliases(), jks.WithCaseExactAliases())
	err := store.Load(bytes.NewReader(data), encodeJKSPassword(password))
	if err != nil && strings.Contains(err.Error(), "invalid digest") { // The library has no error value for this.
		err = ErrPassword
	}
	return store, err
}

// decodeJKSKey returns the private key of a JKS file whose alias comes first, with its chain.
func decodeJKSKey(data []byte, password string) (tls.Certificate, error) {
	store, err := openJKS(data, password)
	if err != nil {
		return tls.Certificate{}, err
	}
	aliases := store.Aliases()
	i := slices.IndexFunc(aliases, store.IsPrivateKeyEntry)
	if i < 0 {
		return tls.Certificate{}, errNoKey
	}
	entry, err := store.GetPrivateKeyEntry(aliases[i], encodeJKSPassword(password))
	if err != nil {
		return tls.Certificate{}, fmt.Errorf("the key %q must have the password of the store; change it with keytool -keypasswd: %w", aliases[i], err)
	}
	key, err := x509.ParsePKCS8PrivateKey(entry.PrivateKey)
	if err != nil {
		return tls.Certificate{}, fmt.Errorf("the key %q is not an RSA, EC or Ed25519 key: %w", aliases[i], err)
	}
	var chain [][]byte
	for _, certificate := range entry.CertificateChain {
		chain = append(chain, certificate.Content)
	}
	return newKeyPair(key, parseCertificates(chain))
}

// decodeJKSTrust returns the certificates that a JKS file trusts.
func decodeJKSTrust(data []byte, password string) ([]*x509.Certificate, error) {
	store, err := openJKS(data, password)
	if err != nil {
		return nil, err
	}
	var trusted [][]byte
	for _, alias := range store.Aliases() {
		if entry, err := store.GetTrustedCertificateEntry(alias); err == nil {
			trusted = append(trusted, entry.Certificate.Content)
		} else if chain, _ := store.GetPrivateKeyEntryCertificateChain(alias); len(chain) > 0 {
			trusted = append(trusted, chain[0].Content)
		}
	}
	return parseCertificates(trusted), nil
}
