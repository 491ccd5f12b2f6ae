package zkport

import (
	"crypto/x509"
	"encoding/asn1"
	"encoding/hex"
	"slices"
	"strings"

	"quorumlab/protocols/zookeeper/tree"
)

// certificateIdentities returns the identities that a client's verified certificate proves.
func (p *Port) certificateIdentities(certificate *x509.Certificate) []tree.Identity {
	subject, err := formatSubject(certificate.RawSubject)
	if err != nil {
		return nil
	}
	who := []tree.Identity{{Scheme: "x509", ID: subject}}
	if subject != "" && subject == p.config.SuperSubject {
		who = append(who, tree.Identity{Scheme: "super"})
	}
	return who
}

// attributeSET is one part of a distinguished name. The end of its name tells encoding/asn1 that it is a set.
type attributeSET []struct {
	Type  asn1.ObjectIdentifier
	Value asn1.RawValue
}

// attributeKeywords holds the keywords of RFC 2253. Other attributes are named by their identifier.
var attributeKeywords = map[string]string{
	"2.5.4.3": "CN", "2.5.4.6": "C", "2.5.4.7": "L", "2.5.4.8": "ST", "2.5.4.9": "STREET", "2.5.4.10": "O", "2.5.4.11": "OU",
	"0.9.2342.19200300.100.1.1": "UID", "0.9.2342.19200300.100.1.25": "DC",
}

// formatSubject returns a distinguished name in DER as Java's X500Principal.getName does, because
// existing ACLs of the scheme x509 have that text. Go's pkix.Name sorts the attributes and keeps only
// one common name, so it would also give different subjects the same identity.
func formatSubject(der []byte) (string, error) {
	var sets []attributeSET
	if _, err := asn1.Unmarshal(der, &sets); err != nil {
		return "", err
	}
	var parts []string
	for _, set := range slices.Backward(sets) {
		var attributes []string
		for _, attribute := range set {
			name, value := attribute.Type.String(), "#"+hex.EncodeToString(attribute.Value.FullBytes)
			if keyword, ok := attributeKeywords[name]; ok {
				name = keyword
				var text string
				if _, err := asn1.Unmarshal(attribute.Value.FullBytes, &text); err == nil {
					value = escapeAttribute(text)
				}
			}
			attributes = append(attributes, name+"="+value)
		}
		parts = append(parts, strings.Join(attributes, "+"))
	}
	return strings.Join(parts, ","), nil
}

// escapeAttribute escapes the special characters in the value of an attribute, and the blanks at its ends.
func escapeAttribute(text string) string {
	start, end := len(text)-len(strings.TrimLeft(text, " \r")), len(strings.TrimRight(text, " \r"))
	var escaped strings.Builder
	for i, character := range text {
		switch {
		case character == 0:
			escaped.WriteString(`\00`)
		case i < start || i >= end || strings.ContainsRune(`,=+<>#;"\`, character):
			escaped.WriteString(`\` + string(character))
		default:
			escaped.WriteRune(character)
		}
	}
	return escaped.String()
}
