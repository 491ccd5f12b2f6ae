// Package digestmd5 implements the SASL mechanism DIGEST-MD5 (RFC 2831) as ZooKeeper uses it: with a
// fixed realm and service, and for authentication only, without integrity or encryption.
//
//	server → client   challenge   a nonce
//	client → server   response    the user's name, and a hash of the password and two nonces
//	server → client   rspauth     another such hash, which shows that the server knows the password
//
// The password is never sent, but whoever records an exchange can try passwords against it.
package digestmd5

import (
	"crypto/md5"
	"crypto/rand"
	"crypto/subtle"
	"encoding/hex"
	"errors"
	"fmt"
	"regexp"
	"strings"

	"golang.org/x/text/encoding/charmap"
)

const (
	// realm is the realm of all of ZooKeeper's users.
	realm = "zk-sasl-md5"
	// serviceURI is the digest-uri of all of ZooKeeper's servers.
	serviceURI = "zookeeper/" + realm
	// firstUse is the nonce count of a first authentication. No nonce is used twice here.
	firstUse = "00000001"
	// MaxTokenBytes is the RFC's limit on the size of a response.
	MaxTokenBytes = 4096
)

// Challenge returns the server's first token. nonce must be unpredictable, and new for each login.
func Challenge(nonce string) string {
	return fmt.Sprintf(`realm="%s",nonce=%s,qop="auth",charset=utf-8,algorithm=md5-sess`, realm, quote(nonce))
}

// Verify checks a client's response to Challenge(nonce) against passwords, which holds each user's
// password. It returns the user, and the token with which the server ends the login. An error quotes
// nothing of the response except the name of a known user, so it may be logged.
func Verify(response, nonce string, passwords map[string]string) (user, rspauth string, err error) {
	d, err := parseDirectives(response)
	if err != nil {
		return "", "", err
	}
	if user = d["username"]; d["charset"] == "" {
		user, _ = charmap.ISO8859_1.NewDecoder().String(user) // Every byte is a character.
	}
	password, isKnown := passwords[user]
	// The hash is computed for unknown users, too, so that the time does not show who exists.
	isProved := subtle.ConstantTimeCompare([]byte(d["response"]), []byte(d.hash(user, password, "AUTHENTICATE"))) == 1
	switch qop, hasQOP := d["qop"]; {
	case d["nonce"] != nonce || d["nc"] != firstUse || d["cnonce"] == "":
		err = errors.New("the response does not belong to this connection's challenge")
	case strings.Contains(d["cnonce"], ":"):
		// The hash joins the nonces with colons. Whoever passes a login on could move the end of a nonce of
		// its own into the cnonce, and so hide the node that is named there.
		err = errors.New("the client's nonce has a colon")
	case d["realm"] != realm || !strings.EqualFold(d["digest-uri"], serviceURI):
		err = errors.New("the client must use the service zookeeper, and the host and realm " + realm)
	case hasQOP && qop != "auth":
		err = errors.New("the client asks for integrity or encryption, which only TLS provides")
	case !isKnown:
		err = errors.New("the user is not in the JAAS file")
	case !isProved:
		err = fmt.Errorf("the password of %s is wrong", user)
	default:
		return user, "rspauth=" + d.hash(user, password, ""), nil
	}
	return "", "", err
}

// Respond returns a client's response to a server's challenge, and the token with which a server that
// knows the password ends the login. cnonce must be unpredictable.
func Respond(challenge, user, password, cnonce string) (response, rspauth string, err error) {
	offer, err := parseDirectives(challenge)
	if err != nil {
		return "", "", err
	}
	if offer["nonce"] == "" || strings.Contains(offer["nonce"], ":") { // Verify says why a colon is refused.
		return "", "", errors.New("the challenge has no nonce, or one with a colon")
	}
	d := directives{"nonce": offer["nonce"], "cnonce": cnonce, "digest-uri": serviceURI}
	response = fmt.Sprintf(`charset=utf-8,username=%s,realm="%s",nonce=%s,nc=%s,cnonce=%s,digest-uri="%s",response=%s,qop=auth`,
		quote(user), realm, quote(d["nonce"]), firstUse, quote(cnonce), serviceURI, d.hash(user, password, "AUTHENTICATE"))
	return response, "rspauth=" + d.hash(user, password, ""), nil
}

// peerNonce matches the cnonce of a server that logs in to another, and captures the ID of that other. The
// nonces of clients may have a slash too, but those of Java are longer.
var peerNonce = regexp.MustCompile(`^(\d+)/[A-Z2-7]{26}$`)

// PeerNonce returns a cnonce for a login to the quorum port of the given node. The proof covers it, so that
// nobody can pass the login on to another port.
func PeerNonce(node string) string { return node + "/" + rand.Text()[:26] }

// IntendedPeer returns the node that the cnonce of a response names, or "" if it is not from PeerNonce.
func IntendedPeer(response string) string {
	d, _ := parseDirectives(response) // The map is nil after an error.
	if match := peerNonce.FindStringSubmatch(d["cnonce"]); match != nil {
		return match[1]
	}
	return ""
}

// directives holds the name=value pairs of a token, with the names in lower case.
type directives map[string]string

// hash returns the RFC's response-value (section 2.1.2.1) for the directives of a response. method is
// AUTHENTICATE for the client's proof, and "" for the server's.
func (d directives) hash(user, password, method string) string {
	secret := md5.Sum([]byte(toLatin1(user) + ":" + realm + ":" + toLatin1(password)))
	a1 := string(secret[:]) + ":" + d["nonce"] + ":" + d["cnonce"]
	// The authzid counts in the hash only. As in ZooKeeper, it never changes who the client is.
	if authzid, ok := d["authzid"]; ok {
		a1 += ":" + authzid
	}
	return hexMD5(strings.Join([]string{hexMD5(a1), d["nonce"], firstUse, d["cnonce"], "auth", hexMD5(method + ":" + d["digest-uri"])}, ":"))
}

// hexMD5 returns the MD5 hash of text in hexadecimal digits.
func hexMD5(text string) string {
	sum := md5.Sum([]byte(text))
	return hex.EncodeToString(sum[:])
}

// toLatin1 converts text from UTF-8 to ISO 8859-1 if that has all its characters, as the RFC demands
// of names and passwords before they are hashed.
func toLatin1(text string) string {
	if converted, err := charmap.ISO8859_1.NewEncoder().String(text); err == nil {
		return converted
	}
	return text
}

// quote returns text as a quoted string of the RFC.
func quote(text string) string {
	return `"` + strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace(text) + `"`
}

var (
	// directive matches the first directive of a list, and captures its name and its value, which is
	// either quoted or bare.
	directive = regexp.MustCompile(`(?s)^([\w-]+)\s*=\s*(?:"((?:\\.|[^"\\])*)"|([^\s",]+))\s*(?:,|$)`)
	// quotedPair matches a character that is escaped in a quoted string.
	quotedPair = regexp.MustCompile(`(?s)\\(.)`)
)

// parseDirectives parses a token. No directive may be repeated.
func parseDirectives(token string) (directives, error) {
	if len(token) > MaxTokenBytes {
		return nil, fmt.Errorf("the token has more than %d bytes", MaxTokenBytes)
	}
	d := directives{}
	for {
		if token = strings.TrimLeft(token, ", \t\r\n"); token == "" {
			return d, nil
		}
		match := directive.FindStringSubmatch(token)
		if match == nil {
			return nil, errors.New("the token does not have the syntax of DIGEST-MD5")
		}
		name := strings.ToLower(match[1])
		if _, isRepeated := d[name]; isRepeated {
			return nil, errors.New("the token repeats a directive")
		}
		d[name], token = quotedPair.ReplaceAllString(match[2], "$1")+match[3], token[len(match[0]):]
	}
}
