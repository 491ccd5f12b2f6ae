package tree

import (
	"crypto/sha256"
	"encoding/binary"
)

// A session that was migrated from Apache ZooKeeper has a password that anybody can derive from its ID. It
// gets a random one when it is first reopened. The response may be lost, so both are valid until the client
// is known to have the new one.

// DerivedPassword returns the password that ZooKeeper gives a session. ZooKeeper does not store it, but takes
// 16 bytes from a java.util.Random whose seed is the session's ID and a constant.
func DerivedPassword(session int64) string {
	const secret, multiplier, increment, mask = 0xB3415C00, 0x5DEECE66D, 0xB, 1<<48 - 1
	state := (uint64(session) ^ secret ^ multiplier) & mask
	bytes := make([]byte, 0, 16)
	for range 4 {
		state = (state*multiplier + increment) & mask
		bytes = binary.LittleEndian.AppendUint32(bytes, uint32(state>>16))
	}
	return string(bytes)
}

// Accepts reports whether a client can reopen the session with the given password.
func (s Session) Accepts(password string) bool {
	// The time that it takes to compare hashes says nothing about the password.
	equals := func(own string) bool { return sha256.Sum256([]byte(own)) == sha256.Sum256([]byte(password)) }
	return equals(s.Password) || s.FormerPassword != "" && equals(s.FormerPassword)
}

func (s *Session) swapPasswords() { s.Password, s.FormerPassword = s.FormerPassword, s.Password }

// HasDerivedPassword reports whether a session is open, and can be reopened with its DerivedPassword.
func (t *Tree) HasDerivedPassword(session int64) bool {
	s, derived := t.Sessions[session], DerivedPassword(session)
	return s.Password == derived || s.FormerPassword == derived
}

// updatePassword changes the passwords of s, which the operation o reopens. Once there is a random one, it
// stays: a delayed operation must not replace what the client has received since.
func (c *txn) updatePassword(s *Session, o Operation) {
	switch {
	case !c.keepsPasswords && c.ExportStage == NotExporting && s.Password == DerivedPassword(o.Session):
		s.FormerPassword = s.Password
		s.Password = o.Secret
	case c.ExportStage != NotExporting && s.FormerPassword == DerivedPassword(o.Session):
		// This export has not sent the derived password yet, so a request with it does not show what the client has.
		s.swapPasswords()
	case s.Password == o.Password:
		s.FormerPassword = ""
	}
}

// retirePassword makes the former password of a session invalid.
func (c *txn) retirePassword(o Operation) Result {
	s, isOpen := c.Sessions[o.Session]
	if !isOpen {
		return Result{Code: SessionExpired}
	}
	if c.ExportStage == NotExporting { // Otherwise the operation is from before the export, and means the other password.
		s.FormerPassword = ""
		c.Sessions[o.Session] = s
	}
	return Result{}
}
