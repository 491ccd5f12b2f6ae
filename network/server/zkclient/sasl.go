package zkclient

import (
	"bufio"
	"crypto/rand"
	"crypto/subtle"
	"errors"
	"io"
	"strings"

	"quorumlab/network/server/internal/digestmd5"
	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/jute"
	"quorumlab/protocols/zookeeper/tree"
)

// errSASLRejected is the error of a SASL login that the server has rejected, or in which the server has
// not shown that it knows the password.
var errSASLRejected = Error{tree.AuthFailed}

// logInBySASL logs in on a new connection. welcome is the server's response to the session handshake.
// The client program has not seen it yet, so nothing else is sent or received meanwhile, and the
// handshake's timeout applies.
func (a *Application) logInBySASL(socket io.Writer, reader *bufio.Reader, welcome []byte) error {
	if response, err := jute.DecodeConnectResponse(welcome); err != nil || response.Session == 0 {
		return nil // There is no session to log in to, as the client program is about to learn.
	}
	err := exchangeDigestMD5(socket, reader, a.Access.Login)
	if errors.Is(err, errSASLRejected) && a.OnLoginRejected != nil {
		a.withLock(func() { a.OnLoginRejected(err) })
	}
	return err
}

// exchangeDigestMD5 performs both steps of DIGEST-MD5 for login, which is NAME:PASSWORD.
func exchangeDigestMD5(socket io.Writer, reader *bufio.Reader, login string) error {
	challenge, err := exchangeToken(socket, reader, "")
	if err != nil {
		return err
	}
	user, password, _ := strings.Cut(login, ":")
	response, want, err := digestmd5.Respond(challenge, user, password, rand.Text())
	if err != nil { // A ZooKeeper without a JAAS file sends no challenge.
		return errSASLRejected
	}
	rspauth, err := exchangeToken(socket, reader, response)
	if err == nil && subtle.ConstantTimeCompare([]byte(rspauth), []byte(want)) != 1 {
		return errSASLRejected
	}
	return err
}

// exchangeToken sends one token of a SASL login, and returns the server's.
func exchangeToken(socket io.Writer, reader *bufio.Reader, token string) (string, error) {
	request := zookeeper.Request{Operation: tree.Operation{Op: jute.SASL, Data: token}}
	socket.Write(jute.AppendRequest(nil, &request)) // After a write error the read fails, too.
	packet, err := jute.ReadPacket(reader, maxResponseBytes)
	if err != nil {
		return "", err
	}
	response, err := jute.DecodeResponse(packet, jute.SASL)
	switch code := response.Result.Code; {
	case code == tree.AuthFailed || code == tree.AuthRequired:
		return "", errSASLRejected
	case code != tree.OK: // The session has expired or moved, which the next connection finds out.
		return "", Error{code}
	}
	return response.Result.Data, err
}
