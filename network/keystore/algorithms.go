package keystore

import (
	"crypto/tls"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// algorithms holds the versions of TLS and the cipher suites that a configuration allows.
type algorithms struct {
	// versions is in increasing order. It is nil if the configuration restricts nothing.
	versions []uint16
	// suites is nil if all of Go's default cipher suites are allowed.
	suites []uint16
}

// splitList returns the items of a list with commas or blanks between them.
func splitList(list string) []string { return strings.Fields(strings.ReplaceAll(list, ",", " ")) }

// parseAlgorithms interprets Protocols and CipherSuites. They are lists of what is allowed, so a name
// that Go does not implement, or regards as insecure, is skipped.
func (f Files) parseAlgorithms() (a algorithms, err error) {
	protocols, suites := splitList(f.Protocols), splitList(f.CipherSuites)
	if len(protocols) == 0 && len(suites) == 0 {
		return a, nil
	}
	for _, version := range []uint16{tls.VersionTLS12, tls.VersionTLS13} {
		if name := strings.Replace(tls.VersionName(version), " ", "v", 1); len(protocols) == 0 || slices.Contains(protocols, name) {
			a.versions = append(a.versions, version)
		}
	}
	if len(a.versions) == 0 {
		return a, &Error{FieldProtocols, errors.New("the list has neither TLSv1.2 nor TLSv1.3")}
	}
	if len(suites) == 0 {
		return a, nil
	}
	var usable []uint16
	for _, suite := range tls.CipherSuites() {
		if !slices.Contains(suites, suite.Name) {
			continue
		}
		a.suites = append(a.suites, suite.ID)
		// Go's choice of a suite for TLS 1.3 cannot be configured, and is normally this one.
		if suite.ID == tls.TLS_AES_128_GCM_SHA256 || !slices.Contains(suite.SupportedVersions, tls.VersionTLS13) {
			usable = append(usable, suite.SupportedVersions...)
		}
	}
	if a.versions = slices.DeleteFunc(a.versions, func(version uint16) bool { return !slices.Contains(usable, version) }); len(a.versions) == 0 {
		return a, &Error{FieldCipherSuites, errors.New("no cipher suite in the list can be used with the enabled protocols")}
	}
	return a, nil
}

// Restrict limits config to the versions of TLS and the cipher suites that Files allows, and returns
// it. If Files names neither, config is unchanged.
func (c *Credentials) Restrict(config *tls.Config) *tls.Config {
	a, verify := c.algorithms, config.VerifyConnection
	if a.versions == nil {
		return config
	}
	config.MinVersion, config.MaxVersion, config.CipherSuites = slices.Min(a.versions), slices.Max(a.versions), a.suites
	config.VerifyConnection = func(state tls.ConnectionState) error {
		if a.suites != nil && !slices.Contains(a.suites, state.CipherSuite) { // Config.CipherSuites does not apply to TLS 1.3.
			return fmt.Errorf("the cipher suite %s is not in the configured list", tls.CipherSuiteName(state.CipherSuite))
		}
		if verify == nil {
			return nil
		}
		return verify(state)
	}
	return config
}
