package zkport

import (
	"encoding/asn1"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
	"unicode/utf16"

	"quorumlab/protocols/zookeeper/tree"
)

// nameAttribute is one attribute of a distinguished name, with its value still encoded.
type nameAttribute struct {
	Type  asn1.ObjectIdentifier // Type says what the value is, such as a common name.
	Value asn1.RawValue         // Value is usually one of ASN.1's string types.
}

// nameAttributeSET is a relative distinguished name. Package asn1 requires the suffix SET.
type nameAttributeSET []nameAttribute

// attributeKeywords has the attribute types that RFC 2253 writes as a keyword.
var attributeKeywords = map[string]string{
	"2.5.4.3": "CN", "2.5.4.6": "C", "2.5.4.7": "L", "2.5.4.8": "ST", "2.5.4.9": "STREET", "2.5.4.10": "O", "2.5.4.11": "OU",
	"0.9.2342.19200300.100.1.1": "UID", "0.9.2342.19200300.100.1.25": "DC",
}

// attributeEscaper escapes the characters that Java escapes anywhere in a value.
var attributeEscaper = strings.NewReplacer(
	`,`, `\,`, `=`, `\=`, `+`, `\+`, `<`, `\<`, `>`, `\>`, `#`, `\#`, `;`, `\;`, `"`, `\"`, `\`, `\\`, "\x00", `\00`)

// formatSubject returns the ID in the scheme x509 for the encoded subject of a certificate. ACLs
// compare IDs as text, and may have been written by or for ZooKeeper. So the ID must be exactly what
// Java's X500Principal.getName returns. Go's pkix.Name.String differs: it reorders the attributes,
// drops all common names but one, and has other keywords and escapes.
func formatSubject(subject []byte) (string, error) {
	var name []nameAttributeSET
	if _, err := asn1.Unmarshal(subject, &name); err != nil {
		return "", fmt.Errorf("the subject of the client's certificate cannot be read: %w", err)
	}
	var parts []string
	for _, set := range slices.Backward(name) {
		var attributes []string
		for _, attribute := range set {
			attributes = append(attributes, attribute.format())
		}
		parts = append(parts, strings.Join(attributes, "+"))
	}
	return strings.Join(parts, ","), nil
}

// format returns the attribute as TYPE=VALUE. The value is in hexadecimal unless it is text and the
// type has a keyword.
func (a nameAttribute) format() string {
	keyword, hasKeyword := attributeKeywords[a.Type.String()]
	if !hasKeyword {
		keyword = a.Type.String()
	}
	text, isText := decodeText(a.Value)
	if !hasKeyword || !isText {
		return keyword + "=#" + hex.EncodeToString(a.Value.FullBytes)
	}
	text = attributeEscaper.Replace(text)
	const blanks = " \r" // These are escaped only at either end.
	start, end := len(text)-len(strings.TrimLeft(text, blanks)), len(strings.TrimRight(text, blanks))
	formatted := []byte(keyword + "=")
	for i := range len(text) {
		if i < start || i >= end {
			formatted = append(formatted, '\\')
		}
		formatted = append(formatted, text[i])
	}
	return string(formatted)
}

// decodeText returns a value in UTF-8, or false if its type is not one that Java shows as text.
// Java 17 reads every such type as UTF-8, which gives different subjects the same name if they have
// accents in a T61String or BMPString. These two are decoded by their own character sets here.
func decodeText(value asn1.RawValue) (string, bool) {
	if value.Class != asn1.ClassUniversal {
		return "", false
	}
	var units []uint16
	switch value.Tag {
	case asn1.TagPrintableString, asn1.TagIA5String, asn1.TagUTF8String:
		return string(value.Bytes), true
	case asn1.TagT61String:
		for _, latin1 := range value.Bytes {
			units = append(units, uint16(latin1))
		}
	case asn1.TagBMPString:
		if len(value.Bytes)%2 != 0 {
			return "", false
		}
		for pair := range slices.Chunk(value.Bytes, 2) {
			units = append(units, binary.BigEndian.Uint16(pair))
		}
	default:
		return "", false
	}
	return string(utf16.Decode(units)), true
}

// identitiesOfSubject returns the identities that a client proves with a certificate for a subject.
func (p *Port) identitiesOfSubject(subject string) []tree.Identity {
	who := []tree.Identity{{Scheme: "x509", ID: subject}}
	if subject != "" && subject == p.config.SuperSubject {
		who = append(who, tree.Identity{Scheme: "super"})
	}
	return who
}
