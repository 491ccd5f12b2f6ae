package kerberos

import (
	"encoding/binary"
	"errors"
	"fmt"
	"strings"

	"github.com/jcmturner/gokrb5/v8/crypto"
	"github.com/jcmturner/gokrb5/v8/gssapi"
	"github.com/jcmturner/gokrb5/v8/iana/chksumtype"
	"github.com/jcmturner/gokrb5/v8/iana/flags"
	"github.com/jcmturner/gokrb5/v8/iana/keyusage"
	"github.com/jcmturner/gokrb5/v8/messages"
	"github.com/jcmturner/gokrb5/v8/types"

	"quorumlab/network/tcp"
)

// An Attempt is a login for which there is a ticket.
type Attempt struct {
	self, service Principal
	ticket        ticket
	doubts        chan<- struct{}
}

// LogIn carries the login out, and verifies that the other end has the service's key. exchange must send a token and return
// the answer. The result is the last token, which the caller must send.
func (a *Attempt) LogIn(authorization string, exchange func(token string) (string, error)) (last string, err error) {
	defer func() {
		if err != nil {
			tcp.Notify(a.doubts)
		}
	}()
	defer catchPanic(&err)
	authenticator, err := types.NewAuthenticator(a.self.Realm, a.self.name())
	if err != nil {
		return "", err
	}
	subkey, err := a.establish(authenticator, exchange)
	if err != nil {
		return "", err
	}
	offer, err := exchange("")
	if err == nil {
		offer, err = unwrap(offer, sentByAcceptor|acceptorSubkey, subkey)
	}
	if err != nil {
		return "", err
	} else if !strings.HasPrefix(offer, noSecurityLayer[:1]) {
		return "", errors.New("the service offers a security layer")
	}
	return wrap(noSecurityLayer+authorization, acceptorSubkey, authenticator.SeqNumber, subkey)
}

// establish sends the AP-REQ, verifies the AP-REP, and returns the acceptor's subkey.
func (a *Attempt) establish(authenticator types.Authenticator, exchange func(string) (string, error)) (subkey types.EncryptionKey, err error) {
	const bindingBytes = 16
	checksum := append(binary.LittleEndian.AppendUint32(nil, bindingBytes), make([]byte, bindingBytes)...)
	checksum = binary.LittleEndian.AppendUint32(checksum, gssapi.ContextFlagMutual|gssapi.ContextFlagInteg)
	authenticator.Cksum = types.Checksum{CksumType: chksumtype.GSSAPI, Checksum: checksum}
	request, err := messages.NewAPReq(a.ticket.Ticket, a.ticket.sessionKey, authenticator)
	if err != nil {
		return subkey, err
	}
	types.SetFlag(&request.APOptions, flags.APOptionMutualRequired)
	message, err := request.Marshal()
	if err != nil {
		return subkey, err
	}
	token, err := exchange(frame(requestPrefix, message))
	if err != nil {
		return subkey, err
	}
	refused := fmt.Errorf("the other end has refused the ticket, or is not %s", a.service)
	var reply messages.APRep
	if message, err = unframe(replyPrefix, token); err != nil || reply.Unmarshal(message) != nil {
		return subkey, refused
	}
	var part messages.EncAPRepPart
	if message, err = crypto.DecryptEncPart(reply.EncPart, a.ticket.sessionKey, keyusage.AP_REP_ENCPART); err != nil || part.Unmarshal(message) != nil ||
		part.CTime.Unix() != authenticator.CTime.Unix() || part.Cusec != authenticator.Cusec {
		return subkey, refused
	}
	return part.Subkey, checkKeyType(part.Subkey.KeyType)
}
