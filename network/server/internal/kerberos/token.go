// Package kerberos implements both sides of a login by the SASL mechanism GSSAPI (RFC 4752), with Kerberos 5 (RFC 4121).
// The library gokrb5 supplies the messages, the cryptography and the exchanges with the KDC.
//
//	initiator → acceptor   AP-REQ, with a ticket
//	acceptor → initiator   AP-REP, with a new random key
//	initiator → acceptor   an empty token
//	acceptor → initiator   the offer of no security layer, signed with that key
//	initiator → acceptor   its consent and its authorization identity, signed with that key
//
// The last token proves that the initiator has read the new key. So a recorded login cannot be replayed, not even at
// another server with the same keytab. But ZooKeeper's Java client does not ask for mutual authentication. The second and
// third tokens are then left out, the key is the initiator's, and only [Acceptor.CheckReplay] notices a replay.
// As in ZooKeeper, nothing after the login is protected.
package kerberos

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/jcmturner/gokrb5/v8/asn1tools"
	"github.com/jcmturner/gokrb5/v8/crypto"
	"github.com/jcmturner/gokrb5/v8/gssapi"
	"github.com/jcmturner/gokrb5/v8/iana/etypeID"
	"github.com/jcmturner/gokrb5/v8/iana/keyusage"
	"github.com/jcmturner/gokrb5/v8/types"
)

// These begin the content of a context token: Kerberos' object identifier in DER, and the kind of message.
const (
	mechanism     = "\x06\x09\x2a\x86\x48\x86\xf7\x12\x01\x02\x02"
	requestPrefix = mechanism + "\x01\x00"
	replyPrefix   = mechanism + "\x02\x00"
)

// noSecurityLayer is the offer, and begins the consent.
const noSecurityLayer = "\x01\x00\x00\x00"

// These are the flags of a wrap token.
const (
	sentByAcceptor = 1
	acceptorSubkey = 4
)

// aesTypes holds the supported types of keys. Older ones have other tokens, and are weak (RFC 8429).
var aesTypes = []int32{etypeID.AES256_CTS_HMAC_SHA1_96, etypeID.AES128_CTS_HMAC_SHA1_96, etypeID.AES256_CTS_HMAC_SHA384_192, etypeID.AES128_CTS_HMAC_SHA256_128}

// PeerAuthorization, followed by the number of the node that was dialed, is the authorization identity of a login between servers.
// Whoever has the address of a stopped server thus cannot pass that login on to another node, or to a client port.
const PeerAuthorization = "quorumlab node "

// IsFirstToken reports whether a token looks like the first of a login by GSSAPI.
func IsFirstToken(token string) bool { return strings.HasPrefix(token, "\x60") }

// frame returns the context token that carries a message.
func frame(prefix string, message []byte) string {
	return string(asn1tools.AddASNAppTag(append([]byte(prefix), message...), 0))
}

// unframe is the inverse of frame. It skips the token's length, because the message has its own.
func unframe(prefix, token string) ([]byte, error) {
	const headerBytesMax = 6
	at := strings.Index(token, prefix)
	if !IsFirstToken(token) || at < 0 || at > headerBytesMax {
		return nil, errors.New("the token is not the expected message of Kerberos 5")
	}
	return []byte(token[at+len(prefix):]), nil
}

func usageOf(flags byte) uint32 {
	if flags&sentByAcceptor != 0 {
		return keyusage.GSSAPI_ACCEPTOR_SEAL
	}
	return keyusage.GSSAPI_INITIATOR_SEAL
}

// wrap signs a text.
func wrap(text string, flags byte, sequence int64, key types.EncryptionKey) (string, error) {
	cipher, err := crypto.GetEtype(key.KeyType)
	if err != nil {
		return "", err
	}
	token := gssapi.WrapToken{Flags: flags, EC: uint16(cipher.GetHMACBitLength() / 8), SndSeqNum: uint64(sequence), Payload: []byte(text)}
	if err := token.SetCheckSum(key, usageOf(flags)); err != nil {
		return "", err
	}
	encoded, err := token.Marshal()
	return string(encoded), err
}

// unwrap returns the text of a token that has the given flags, and is signed with key.
func unwrap(encoded string, flags byte, key types.EncryptionKey) (string, error) {
	invalid := errors.New("the token is not signed with the key of this login")
	if len(encoded) <= gssapi.HdrLen {
		return "", invalid
	}
	// Windows rotates what follows the header, which the library does not undo.
	header, body := encoded[:gssapi.HdrLen], encoded[gssapi.HdrLen:]
	rotation := (int(header[6])<<8 | int(header[7])) % len(body)
	var token gssapi.WrapToken
	if token.Unmarshal([]byte(header+body[rotation:]+body[:rotation]), flags&sentByAcceptor != 0) != nil || token.Flags != flags {
		return "", invalid
	}
	if isSigned, _ := token.Verify(key, usageOf(flags)); !isSigned { // The library's error quotes the right checksum.
		return "", invalid
	}
	return string(token.Payload), nil
}

func checkKeyType(keyType int32) error {
	if !slices.Contains(aesTypes, keyType) {
		return fmt.Errorf("a key has the type %d, and only AES is supported", keyType)
	}
	return nil
}

// catchPanic turns a panic into an error. The library indexes its input without checking the length, for example a short ciphertext.
func catchPanic(err *error) {
	if recover() != nil {
		*err = errors.New("the message is malformed")
	}
}
