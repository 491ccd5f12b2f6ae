package nodeconfig

import "cmp"

// PeerSASL configures how the nodes log in to each other by SASL, with the mechanism DIGEST-MD5 or GSSAPI.
type PeerSASL struct {
	// LogsIn makes the node log in when it dials a peer (quorum.auth.learnerRequireSasl).
	LogsIn bool `yaml:"logsIn,omitempty"`
	// RequiresLogin makes the node refuse peers that do not log in (quorum.auth.serverRequireSasl).
	RequiresLogin bool `yaml:"requiresLogin,omitempty"`
	// LearnerSection is the section of the JAAS file with the node's own username and password; ""
	// stands for QuorumLearner.
	LearnerSection string `yaml:"learnerSection,omitempty"`
	// ServerSection is the section of the JAAS file with the users as whom peers may log in; "" stands
	// for QuorumServer.
	ServerSection string `yaml:"serverSection,omitempty"`
	// ServicePrincipal is the Kerberos principal of a peer, in which _HOST stands for the host of its address; ""
	// stands for zkquorum/localhost (quorum.auth.kerberos.servicePrincipal).
	ServicePrincipal string `yaml:"servicePrincipal,omitempty"`

	// user and password are the node's own login.
	user, password string
	// passwords holds the password of each user as whom a peer may log in.
	passwords       map[string]string
	learner, server KeytabLogin
}

// KeytabLogins returns the Kerberos logins of the sections LearnerSection and ServerSection.
func (s *PeerSASL) KeytabLogins() (learner, server KeytabLogin) { return s.learner, s.server }

// Login returns the name and the password with which the node logs in.
func (s *PeerSASL) Login() (user, password string) { return s.user, s.password }

// Passwords returns the password of each user as whom a peer may log in. The caller must not change the map.
func (s *PeerSASL) Passwords() map[string]string { return s.passwords }

// peerSASLPath is the place of PeerSASL in a Config.
const peerSASLPath = "zookeeper.sasl.peers"

// readPeerSASL reads the settings quorum.auth.*.
func (p *zooCfgParser) readPeerSASL() {
	const enable, learner, server = "quorum.auth.enableSasl", "quorum.auth.learnerRequireSasl", "quorum.auth.serverRequireSasl"
	peers := &PeerSASL{
		LogsIn: p.boolean(learner, false), RequiresLogin: p.boolean(server, false),
		LearnerSection: p.text("quorum.auth.learner.saslLoginContext"), ServerSection: p.text("quorum.auth.server.saslLoginContext"),
		ServicePrincipal: p.text("quorum.auth.kerberos.servicePrincipal", peerSASLPath+".servicePrincipal"),
	}
	p.text(enable, peerSASLPath)
	p.text(server, peerSASLPath+".requiresLogin")
	switch {
	case p.boolean(enable, false):
		p.config.ZooKeeper.SASL.Peers = peers
	case peers.RequiresLogin:
		p.reject(server, "set "+enable+"=true", "%s is true, but SASL between servers is not enabled", server)
	case peers.LogsIn:
		p.reject(learner, "set "+enable+"=true", "%s is true, but SASL between servers is not enabled", learner)
	}
}

// loadPeerLogins takes the logins of the nodes from the sections of the JAAS file, and returns a
// Problem if the settings for SASL between them cannot take effect.
func (c *Config) loadPeerLogins(sections map[string][]jaasModule) error {
	file, s := c.ZooKeeper.SASL.JAAS, c.ZooKeeper.SASL.Peers
	if s == nil {
		return nil
	}
	learner, server := cmp.Or(s.LearnerSection, "QuorumLearner"), cmp.Or(s.ServerSection, "QuorumServer")
	var problem *Problem
	if s.passwords, s.server, problem = loginsOf(file, sections[server]); problem != nil {
		return problem
	}
	if _, s.learner, problem = loginsOf(file, sections[learner]); problem != nil {
		return problem
	}
	own := optionsOf(sections[learner]...)
	s.user, s.password = own["username"], own["password"]
	switch {
	case s.RequiresLogin && !s.LogsIn:
		return c.ErrorAt("$."+peerSASLPath+".requiresLogin", "set quorum.auth.learnerRequireSasl=true, or logsIn in YAML",
			"this server requires a login of its peers, but would not log in itself")
	case len(s.passwords) == 0 && s.server.Principal == "":
		return c.ErrorAt("$."+peerSASLPath, "name a JAAS file ("+jaasKey+") whose section "+server+` has options user_NAME="PASSWORD"`,
			"SASL between servers has no users")
	case s.LogsIn && s.learner.Principal == "" && (s.user == "" || s.password == ""):
		return c.ErrorAt("$."+peerSASLPath, "add the options username and password to the section "+learner+" of "+file,
			"this server has no login for its peers")
	}
	return nil
}
