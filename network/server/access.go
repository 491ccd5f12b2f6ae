package server

import (
	"fmt"

	"quorumlab/network/server/internal/zkport"
)

// configureAccess fills in how the port for ZooKeeper's clients verifies logins by SASL, and to whom
// ACLs apply. It logs a warning for each such setting that may surprise the operator.
func (s *server) configureAccess(config *zkport.Config) {
	z := &s.config.ZooKeeper
	config.SASL = zkport.SASL{Passwords: z.SASL.Passwords(), SuperUsers: z.SASL.SuperUsers, AllowFailedClients: z.SASL.AllowFailedClients}
	config.SuperSubject = z.SuperSubject
	if config.SkipACL = z.SkipACL; z.SkipACL {
		s.log.Warn("ACLs are not checked: every client of this server can read and change all znodes, and the members if reconfig is enabled",
			"hint", "remove skipACL, and give administrators the login of a superuser")
	}
	if z.SASL.JAAS != "" && len(config.SASL.Passwords) == 0 {
		s.log.Warn("no client can log in by SASL, because the JAAS file has no users for the server", "file", z.SASL.JAAS,
			"hint", "add options user_NAME to its section Server")
	}
}

// describeAccess returns rows (heading and text) about logins by SASL and ACLs, for the report of a
// configuration check. It returns none for the defaults.
func (s *server) describeAccess() (rows [][2]string) {
	z := &s.config.ZooKeeper
	if z.SASL.JAAS != "" {
		rows = append(rows, [2]string{"SASL users", fmt.Sprintf("%d in %s, with DIGEST-MD5", len(z.SASL.Passwords()), z.SASL.JAAS)})
	}
	if z.SkipACL {
		rows = append(rows, [2]string{"ACLs", "not checked for the clients of this node (skipACL)"})
	}
	return rows
}
