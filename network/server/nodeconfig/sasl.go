package nodeconfig

import (
	"cmp"
	"os"
	"slices"
	"strings"

	"quorumlab/network/privatefile"
	"quorumlab/protocols/support/lazyregexp"
)

// SASL configures the logins of ZooKeeper's clients by SASL, with the mechanism DIGEST-MD5 or GSSAPI.
type SASL struct {
	// JAAS is the JAAS file that has the users and their passwords, or names the keytab (java.security.auth.login.config).
	// It is read with the configuration.
	JAAS string `yaml:"jaas,omitempty"`
	// Section is the section of that file that counts; "" stands for Server (sasl.serverconfig).
	Section string `yaml:"section,omitempty"`
	// SuperUsers lists the users who pass all ACLs (superUser).
	SuperUsers []string `yaml:"superUsers,omitempty,flow"`
	// AllowFailedClients keeps a connection open after its login has failed, unless a login by SASL is
	// required (allowSaslFailedClients).
	AllowFailedClients bool `yaml:"allowFailedClients,omitempty"`
	// Peers, if not nil, lets the nodes log in to each other, too (quorum.auth.enableSasl).
	Peers *PeerSASL `yaml:"peers,omitempty"`
	// Kerberos applies if the JAAS file has a Krb5LoginModule.
	Kerberos Kerberos `yaml:"kerberos,omitempty"`

	// superPassword, if not "", replaces the password that the JAAS file has for the user super.
	superPassword string
	// passwords holds the password of each user.
	passwords map[string]string
	service   KeytabLogin
}

// Service returns the Kerberos principal for which clients need tickets.
func (s *SASL) Service() KeytabLogin { return s.service }

// Passwords returns the password of each user in the JAAS file. The caller must not change the map.
func (s *SASL) Passwords() map[string]string { return s.passwords }

const (
	// jaasKey is the system property that names the JAAS file.
	jaasKey = "java.security.auth.login.config"
	// superPasswordKey is the setting that replaces the password of the user super.
	superPasswordKey = "SASLAuthenticationProvider.superPassword"
	// defaultSection is the section of a JAAS file in which ZooKeeper looks for its users by default.
	defaultSection = "Server"
	// digestModule is ZooKeeper's login module for users with passwords.
	digestModule = javaAuth + "DigestLoginModule"
	// plainModule is Kafka's. ZooKeeper takes the options user_NAME from any module, and this one does
	// nothing else that matters to it.
	plainModule = "org.apache.kafka.common.security.plain.PlainLoginModule"
)

// readSASL reads the settings for logins by SASL. It must follow readAuthentication, whose required
// schemes it may narrow.
func (p *zooCfgParser) readSASL() {
	s := &p.config.ZooKeeper.SASL
	// Java also takes a URL, and a leading = that makes this the only JAAS file.
	s.JAAS = strings.TrimPrefix(p.text(jaasKey, "zookeeper.sasl.jaas"), "=")
	s.JAAS = strings.TrimPrefix(strings.TrimPrefix(s.JAAS, "file://"), "file:")
	s.Section = p.text("sasl.serverconfig", "zookeeper.sasl.section")
	s.superPassword = p.text(superPasswordKey, "zookeeper.sasl.superPassword")
	p.readPeerSASL()
	p.readKerberos()
	s.AllowFailedClients = p.boolean("allowSaslFailedClients", false)
	for _, suffix := range p.withPrefix("superUser") {
		if user := p.text("superUser" + suffix); user != "" && (suffix == "" || suffix[0] == '.') {
			s.SuperUsers = append(s.SuperUsers, user)
		}
	}
	p.text("enforce.auth.schemes", "zookeeper.requireAuth")
	// ZooKeeper has no such setting and ignores it, but whoever wrote it wants clients to log in.
	if scheme := p.text("requireClientAuthScheme"); strings.EqualFold(scheme, "sasl") {
		p.requireSASL("requireClientAuthScheme")
	} else if scheme != "" {
		p.reject("requireClientAuthScheme", "ZooKeeper ignores this setting. Remove it, or use enforce.auth.enabled and enforce.auth.schemes.",
			"requireClientAuthScheme can only be sasl")
	}
	if p.boolean("sessionRequireClientSASLAuth", false) {
		p.requireSASL("sessionRequireClientSASLAuth")
	}
}

// requireSASL makes a login by SASL the only one that admits a client, as the given key asks.
func (p *zooCfgParser) requireSASL(key string) {
	z := &p.config.ZooKeeper
	if len(z.RequireAuth) > 0 && !slices.Contains(z.RequireAuth, "sasl") { // ZooKeeper would silently drop those schemes.
		p.reject(key, "remove one of the two", "%s requires SASL, but enforce.auth.schemes requires another login", key)
	}
	z.RequireAuth = []string{"sasl"}
	p.text(key, "zookeeper.requireAuth")
}

// loadSASLUsers reads the JAAS file, if there is one, and returns a Problem if the settings for SASL
// cannot take effect.
func (c *Config) loadSASLUsers() error {
	s := &c.ZooKeeper.SASL
	var sections map[string][]jaasModule
	if s.JAAS != "" {
		if !IsZooKeeper(c.Protocol) {
			return c.ErrorAt("$.zookeeper.sasl.jaas", "remove it; http.login protects the clients' address of other protocols", "SASL needs the protocol zookeeper")
		}
		text, err := privatefile.ReadConfig(s.JAAS)
		if err != nil {
			return c.ErrorAt("$.zookeeper.sasl.jaas", "the user that runs the node must be able to read it", "the JAAS file cannot be read: %v", err)
		}
		var problem *Problem
		if sections, problem = parseJAAS(s.JAAS, text); problem == nil {
			s.passwords, s.service, problem = loginsOf(s.JAAS, sections[cmp.Or(s.Section, defaultSection)])
		}
		if problem != nil {
			return problem
		}
	}
	advice := "name a JAAS file with zookeeper: {sasl: {jaas: FILE}}"
	if s.JAAS != "" {
		advice = "add users to the section " + cmp.Or(s.Section, defaultSection) + " of " + s.JAAS + ", " + jaasHint
	} else if c.ZooCfg != nil {
		advice = "name a JAAS file with -D" + jaasKey + "=FILE in " + serverFlagVariable
	}
	hasUsers := len(s.passwords) > 0 || s.service.Principal != ""
	useKerberos := "remove the setting, or put a Krb5LoginModule into the section " + cmp.Or(s.Section, defaultSection) + " of the JAAS file"
	switch {
	case s.service.Principal == "" && (s.Kerberos.Rules != "" || s.Kerberos.RemoveHost || s.Kerberos.RemoveRealm):
		return c.ErrorAt("$."+kerberosPath, useKerberos, "the names of principals are configured, but clients do not log in by Kerberos")
	case s.service.Principal == "" && c.ZooKeeper.AllowPlaintextKerberos != nil:
		return c.ErrorAt("$."+plaintextKerberosPath, useKerberos, "clients do not log in by Kerberos")
	case !hasUsers && slices.Contains(c.ZooKeeper.RequireAuth, "sasl"):
		return c.ErrorAt("$.zookeeper.requireAuth", advice, "clients must log in by SASL, but there are no users")
	case !hasUsers && cmp.Or(s.Section, defaultSection) != defaultSection:
		return c.ErrorAt("$.zookeeper.sasl.section", advice, "there is no section %s with users", s.Section)
	case s.superPassword != "" && s.passwords["super"] == "":
		return c.ErrorAt("$.zookeeper.sasl.superPassword", "add user_super to the JAAS file, as ZooKeeper requires, too", "there is no user super")
	case s.superPassword != "":
		s.passwords["super"] = s.superPassword
	}
	return c.loadPeerLogins(sections)
}

// loginsOf returns the users' passwords and the Kerberos login that a section of a JAAS file has.
func loginsOf(file string, modules []jaasModule) (map[string]string, KeytabLogin, *Problem) {
	passwords, passwordsProblem := passwordsOf(file, modules)
	login, problem := keytabLoginOf(file, modules)
	return passwords, login, cmp.Or(passwordsProblem, problem)
}

func passwordsOf(file string, modules []jaasModule) (map[string]string, *Problem) {
	passwords := map[string]string{}
	for _, module := range modules {
		if isKerberosModule(module) {
			continue
		}
		if module.class.text != digestModule && module.class.text != plainModule {
			return nil, module.class.problem(file, "use "+digestModule+", "+plainModule+" or Java's Krb5LoginModule", "this login module is not supported")
		}
		for _, option := range module.options {
			user, isUser := strings.CutPrefix(option.name.text, "user_")
			if !isUser { // Other options, such as username, are for clients.
				continue
			}
			password, ok := expandProperties(option.value.text)
			if !ok {
				return nil, option.value.problem(file, "write the password itself, or set the property with -D in "+serverFlagVariable,
					"the password refers to a system property, as ${name}, that is not set")
			}
			if user == "" || password == "" { // This is what a template leaves if a variable is not set.
				return nil, option.name.problem(file, jaasHint, "a user needs a name and a password")
			}
			passwords[user] = password
		}
	}
	return passwords, nil
}

// propertyReference matches ${name}, which stands for a system property in a value of a JAAS file.
var propertyReference = lazyregexp.New(`\$\{[^{}]*\}`)

// expandProperties replaces each ${name} in text by the value of the JVM flag -Dname. It reports whether
// all of them are set.
func expandProperties(text string) (expanded string, ok bool) {
	values := map[string]string{}
	for _, variable := range flagVariables {
		flags, _ := parseFlags(variable, os.Getenv(variable))
		for _, flag := range flags {
			values["${"+flag.name+"}"] = flag.value
		}
	}
	ok = true
	expanded = propertyReference().ReplaceAllStringFunc(text, func(reference string) string {
		value, isSet := values[reference]
		ok = ok && isSet
		return value
	})
	return expanded, ok
}
