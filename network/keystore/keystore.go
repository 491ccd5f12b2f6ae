// Package keystore reads the key stores and trust stores with which servers and clients use TLS.
//
// A store is a file in PEM, PKCS12 or JKS. The format is recognized by the content, not by the name.
// That covers what Java does: it opens a PKCS12 file that is declared as JKS, and the reverse.
//
// [Load] reads the files once, which is enough for a command. A [Reloader] follows their changes.
package keystore

import (
	"bytes"
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"quorumlab/network/privatefile"
)

// Files names the stores of one end of a TLS connection, and the algorithms that it may use. One file
// may serve as both stores. The tags are the keys in a node's configuration.
type Files struct {
	// Certificate is the key store, or a PEM file with a certificate chain. It is "" if this end
	// shows no certificate.
	Certificate string `yaml:"certificate"`
	// Key is the PEM file with the private key. It is "" if the key is in the file Certificate.
	Key string `yaml:"key,omitempty"`
	// KeyPassword is the password of the key store and of the key in it.
	KeyPassword string `yaml:"keyPassword,omitempty"`
	// KeyPasswordPath, if not "", is a file whose content replaces KeyPassword.
	KeyPasswordPath string `yaml:"keyPasswordPath,omitempty"`
	// Authority is the trust store. It is "" if this end trusts no certificate.
	Authority string `yaml:"authority"`
	// AuthorityPassword is the password of the trust store.
	AuthorityPassword string `yaml:"authorityPassword,omitempty"`
	// AuthorityPasswordPath, if not "", is a file whose content replaces AuthorityPassword.
	AuthorityPasswordPath string `yaml:"authorityPasswordPath,omitempty"`
	// Protocols, if not "", lists the allowed versions of TLS with commas, as in TLSv1.2,TLSv1.3.
	Protocols string `yaml:"protocols,omitempty"`
	// CipherSuites, if not "", lists the allowed cipher suites with commas, by their standard names.
	CipherSuites string `yaml:"cipherSuites,omitempty"`
}

// Credentials is the content of a key store and a trust store. It must not be modified.
type Credentials struct {
	// Certificate is the private key with its certificate chain. It is empty if there is no key store.
	Certificate tls.Certificate
	// Expiry is when the first certificate of the chain expires: of all that this end shows, and of the
	// authorities above them in the trust store. Other trusted certificates do not count, because a trust
	// store may keep authorities that have long expired. It is zero if there is no key store.
	Expiry time.Time
	// Trusted holds the trusted certificates. It is never nil, because crypto/tls would take that
	// for the authorities of the operating system.
	Trusted *x509.CertPool

	algorithms algorithms
}

// A Field identifies a field of Files. Its value is the field's name in a YAML configuration.
type Field string

// The fields of Files.
const (
	FieldCertificate           Field = "certificate"
	FieldKey                   Field = "key"
	FieldKeyPassword           Field = "keyPassword"
	FieldKeyPasswordPath       Field = "keyPasswordPath"
	FieldAuthority             Field = "authority"
	FieldAuthorityPassword     Field = "authorityPassword"
	FieldAuthorityPasswordPath Field = "authorityPasswordPath"
	FieldProtocols             Field = "protocols"
	FieldCipherSuites          Field = "cipherSuites"
)

// An Error says why the stores cannot be used. It never contains a password.
type Error struct {
	// Field is the setting that has to be corrected.
	Field Field
	// Err is the cause.
	Err error
}

// Error returns the message of the cause.
func (e *Error) Error() string { return e.Err.Error() }

// Unwrap returns the cause.
func (e *Error) Unwrap() error { return e.Err }

// ErrPassword means that a store fails its integrity check with the given password.
var ErrPassword = errors.New("the password is wrong or missing, or the file is damaged")

// Load reads and decodes the stores. Its error is an *Error.
func Load(files Files) (*Credentials, error) {
	content, err := files.read()
	if err != nil {
		return nil, err
	}
	return files.decode(content)
}

// contents holds the bytes of the files that a Files names, and the passwords in effect.
type contents struct {
	certificate, key, keyPassword, authority, authorityPassword string
}

// read reads all files without decoding them. If some cannot be read, it returns the others and the
// first error.
func (f Files) read() (c contents, firstErr error) {
	c = contents{keyPassword: f.KeyPassword, authorityPassword: f.AuthorityPassword}
	for _, file := range []struct {
		field      Field
		name       string
		content    *string
		isPassword bool
	}{
		{FieldCertificate, f.Certificate, &c.certificate, false},
		{FieldKey, f.Key, &c.key, false},
		{FieldKeyPasswordPath, f.KeyPasswordPath, &c.keyPassword, true},
		{FieldAuthority, f.Authority, &c.authority, false},
		{FieldAuthorityPasswordPath, f.AuthorityPasswordPath, &c.authorityPassword, true},
	} {
		if file.name == "" {
			continue
		}
		data, err := privatefile.ReadConfig(file.name)
		if err != nil {
			firstErr = cmp.Or[error](firstErr, &Error{file.field, err})
		}
		if *file.content = string(data); file.isPassword { // ZooKeeper also removes one line break only.
			*file.content = strings.TrimSuffix(*file.content, "\n")
		}
	}
	return c, firstErr
}

// decode decrypts and parses the content of the files.
func (f Files) decode(c contents) (*Credentials, error) {
	credentials := &Credentials{Trusted: x509.NewCertPool()}
	var trusted []*x509.Certificate
	var err error
	if credentials.algorithms, err = f.parseAlgorithms(); err != nil {
		return nil, err
	}
	if f.Certificate != "" {
		if credentials.Certificate, err = decodeKeyStore([]byte(c.certificate), []byte(cmp.Or(c.key, c.certificate)), c.keyPassword); err != nil {
			field := FieldCertificate
			if errors.Is(err, ErrPassword) {
				field = cmp.Or(ifSet(f.KeyPasswordPath, FieldKeyPasswordPath), ifSet(f.KeyPassword, FieldKeyPassword), field)
			}
			return nil, &Error{field, fmt.Errorf("the key store %s: %w", f.Certificate, err)}
		}
	}
	if f.Authority != "" {
		if trusted, err = decodeTrustStore([]byte(c.authority), c.authorityPassword); err != nil {
			field := FieldAuthority
			if errors.Is(err, ErrPassword) {
				field = cmp.Or(ifSet(f.AuthorityPasswordPath, FieldAuthorityPasswordPath), ifSet(f.AuthorityPassword, FieldAuthorityPassword), field)
			}
			return nil, &Error{field, fmt.Errorf("the trust store %s: %w", f.Authority, err)}
		}
		for _, certificate := range trusted {
			credentials.Trusted.AddCert(certificate)
		}
	}
	if shown := parseCertificates(credentials.Certificate.Certificate); len(shown) > 0 {
		credentials.Expiry = chainExpiry(shown, trusted)
	}
	return credentials, nil
}

// chainExpiry returns Credentials.Expiry. shown is the chain of the key store, with the leaf first. If the
// trust store has several certificates of one authority, the latest counts, because one valid path is enough.
func chainExpiry(shown, trusted []*x509.Certificate) time.Time {
	byExpiry := func(a, b *x509.Certificate) int { return a.NotAfter.Compare(b.NotAfter) }
	latestFirst := slices.SortedFunc(slices.Values(trusted), byExpiry)
	slices.Reverse(latestFirst)
	chain := buildChain(shown[0], slices.Concat(shown, latestFirst))
	return slices.MinFunc(slices.Concat(shown, chain), byExpiry).NotAfter
}

// ifSet returns field if its value is not empty, and otherwise "".
func ifSet(value string, field Field) Field {
	if value == "" {
		return ""
	}
	return field
}

// buildChain returns leaf, followed by its issuer, that one's issuer and so on, as far as they are
// among the candidates.
func buildChain(leaf *x509.Certificate, candidates []*x509.Certificate) []*x509.Certificate {
	chain := []*x509.Certificate{leaf}
	for {
		i := slices.IndexFunc(candidates, func(c *x509.Certificate) bool {
			return isIssuedBy(chain[len(chain)-1], c) && !slices.ContainsFunc(chain, c.Equal)
		})
		if i < 0 {
			return chain
		}
		chain = append(chain, candidates[i])
	}
}

// isIssuedBy reports whether issuer has signed a certificate that is not self-issued.
func isIssuedBy(certificate, issuer *x509.Certificate) bool {
	return !bytes.Equal(certificate.RawIssuer, certificate.RawSubject) && bytes.Equal(certificate.RawIssuer, issuer.RawSubject) &&
		issuer.CheckSignature(certificate.SignatureAlgorithm, certificate.RawTBSCertificate, certificate.Signature) == nil
}

// parseCertificates parses certificates in DER. It skips those that Go rejects, because a store
// with many authorities often has an old one, for example with a negative serial number.
func parseCertificates(encoded [][]byte) (all []*x509.Certificate) {
	for _, der := range encoded {
		if certificate, err := x509.ParseCertificate(der); err == nil {
			all = append(all, certificate)
		}
	}
	return all
}
