package kerberos

import (
	"cmp"
	"crypto/rand"
	"crypto/sha256"
	"encoding/asn1"
	"errors"
	"fmt"
	"time"

	"github.com/jcmturner/gokrb5/v8/asn1tools"
	"github.com/jcmturner/gokrb5/v8/crypto"
	"github.com/jcmturner/gokrb5/v8/iana"
	"github.com/jcmturner/gokrb5/v8/iana/asnAppTag"
	"github.com/jcmturner/gokrb5/v8/iana/flags"
	"github.com/jcmturner/gokrb5/v8/iana/keyusage"
	"github.com/jcmturner/gokrb5/v8/iana/msgtype"
	"github.com/jcmturner/gokrb5/v8/messages"
	"github.com/jcmturner/gokrb5/v8/types"
)

// ClockSkewMax is Kerberos' usual tolerance.
const ClockSkewMax = 5 * time.Minute

// TokenBytesMax limits a token. Active Directory has the same limit.
const TokenBytesMax = 65535

// An Acceptor is the server's side of one login. It must not be used after an error.
type Acceptor struct {
	// Credentials are those of the service.
	Credentials Credentials
	// Address is the initiator's IP address and port. A ticket may be limited to some addresses.
	Address string
	// CheckReplay, if not nil, admits initiators that do not ask for mutual authentication. Of all calls with one authenticator,
	// at all servers with these credentials, at most one may return nil. Step passes its error on.
	CheckReplay func(Authenticator) error

	// request is the verified AP-REQ, and client is its ticket's owner.
	request *messages.APReq
	client  Principal
	// key signs the last two tokens. keyFlag is acceptorSubkey if this side has chosen it, and otherwise 0.
	key        types.EncryptionKey
	keyFlag    byte
	hasOffered bool
}

// Authenticator identifies a one-sided login.
type Authenticator struct {
	// Client is the owner of the ticket.
	Client Principal
	// Time is the initiator's clock.
	Time time.Time
	// Hash is a hash of the encrypted authenticator, of 128 bits.
	Hash string
}

// Login is the result of a login.
type Login struct {
	// Client is the principal that the initiator has proved.
	Client Principal
	// Authorization is any text that the initiator has chosen, and signed.
	Authorization string
}

// Step takes the initiator's next token. It returns either the answer, or the completed login.
func (a *Acceptor) Step(token string) (reply string, login *Login, err error) {
	defer catchPanic(&err)
	if len(token) > TokenBytesMax {
		return "", nil, fmt.Errorf("the token has %d bytes", len(token))
	}
	if a.request == nil {
		if err := a.verify(token); err != nil {
			return "", nil, err
		}
		if reply, err = a.chooseKey(); reply != "" || err != nil {
			return reply, nil, err
		}
	}
	if !a.hasOffered {
		a.hasOffered = true
		reply, err = wrap(noSecurityLayer, sentByAcceptor|a.keyFlag, a.request.Authenticator.SeqNumber, a.key)
		return reply, nil, err
	}
	consent, err := unwrap(token, a.keyFlag, a.key)
	if err != nil {
		return "", nil, err
	} else if len(consent) < len(noSecurityLayer) || consent[0] != noSecurityLayer[0] {
		return "", nil, errors.New("the client asks for a security layer; use TLS instead")
	}
	return "", &Login{a.client, consent[len(noSecurityLayer):]}, nil
}

// verify checks the AP-REQ in a token, and sets a.request and a.client.
func (a *Acceptor) verify(token string) error {
	message, err := unframe(requestPrefix, token)
	if err != nil {
		return err
	}
	var request messages.APReq
	if err := request.Unmarshal(message); err != nil {
		return errors.New("the token has no valid AP-REQ")
	}
	service := a.Credentials.Principal
	if !request.Ticket.SName.Equal(service.name()) || request.Ticket.Realm != service.Realm {
		return fmt.Errorf("the ticket is for %.200q, and this service is %s", request.Ticket.SName.PrincipalNameString()+"@"+request.Ticket.Realm, service)
	}
	keys, err := a.Credentials.readKeys()
	if err != nil {
		return err
	}
	sealed := &request.Ticket.EncPart
	if _, _, err := keys.GetEncryptionKey(service.name(), service.Realm, sealed.KVNO, sealed.EType); err != nil {
		sealed.KVNO = 0 // As Java does, try the newest key. A keytab that was made by hand may have any number.
	}
	address, _ := types.GetHostAddress(a.Address) // No ticket lists an invalid one.
	if isValid, err := request.Verify(keys, ClockSkewMax, address, nil); !isValid {
		return fmt.Errorf("the ticket is refused: %w", err)
	}
	ticket := &request.Ticket.DecryptedEncPart
	// The name comes from the ticket. The realm in the authenticator is the client's word, which the library does not check.
	if a.client, err = principalOf(ticket.CName, ticket.CRealm); err != nil {
		return err
	}
	switch {
	case a.client.Primary == "WELLKNOWN":
		return errors.New("the ticket is anonymous")
	case len(ticket.Transited.Contents) > 0 && !types.IsFlagSet(&ticket.Flags, flags.TransitedPolicyChecked):
		return errors.New("the KDC has not checked the realms through which the ticket has come")
	}
	a.request = &request
	return cmp.Or(checkKeyType(request.Ticket.EncPart.EType), checkKeyType(ticket.Key.KeyType))
}

// chooseKey sets a.key. It returns the AP-REP if the initiator has asked for one, and otherwise "".
func (a *Acceptor) chooseKey() (string, error) {
	if types.IsFlagSet(&a.request.APOptions, flags.APOptionMutualRequired) {
		return a.reply(&a.request.Authenticator, a.request.Ticket.DecryptedEncPart.Key)
	} else if a.CheckReplay == nil {
		return "", errors.New("the client must ask for mutual authentication")
	}
	if a.key = a.request.Authenticator.SubKey; len(a.key.KeyValue) == 0 {
		// With the ticket's key, one recorded consent would complete every login that uses this ticket.
		return "", errors.New("the client must send a subkey, as Java does, or ask for mutual authentication")
	}
	if err := checkKeyType(a.key.KeyType); err != nil {
		return "", err
	}
	// The check precedes the offer. So an eavesdropper who is faster than the initiator never gets to see its consent.
	hash := sha256.Sum256(a.request.EncryptedAuthenticator.Cipher)
	at := a.request.Authenticator.CTime.Add(time.Duration(a.request.Authenticator.Cusec) * time.Microsecond)
	return "", a.CheckReplay(Authenticator{Client: a.client, Time: at, Hash: string(hash[:sha256.Size/2])})
}

// reply chooses the subkey, and returns the AP-REP that has it.
func (a *Acceptor) reply(authenticator *types.Authenticator, sessionKey types.EncryptionKey) (string, error) {
	a.key = types.EncryptionKey{KeyType: sessionKey.KeyType, KeyValue: make([]byte, len(sessionKey.KeyValue))}
	rand.Read(a.key.KeyValue)
	a.keyFlag = acceptorSubkey
	part, err := asn1.Marshal(messages.EncAPRepPart{CTime: authenticator.CTime, Cusec: authenticator.Cusec, Subkey: a.key, SequenceNumber: authenticator.SeqNumber})
	if err != nil {
		return "", err
	}
	encrypted, err := crypto.GetEncryptedData(asn1tools.AddASNAppTag(part, asnAppTag.EncAPRepPart), sessionKey, keyusage.AP_REP_ENCPART, 0)
	if err != nil {
		return "", err
	}
	message, err := asn1.Marshal(messages.APRep{PVNO: iana.PVNO, MsgType: msgtype.KRB_AP_REP, EncPart: encrypted})
	return frame(replyPrefix, asn1tools.AddASNAppTag(message, asnAppTag.APREP)), err
}
