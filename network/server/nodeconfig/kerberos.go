package nodeconfig

import "strings"

// Kerberos holds the settings for logins by GSSAPI that the JAAS file does not have.
type Kerberos struct {
	// Config is the path of the krb5.conf; "" stands for /etc/krb5.conf (java.security.krb5.conf).
	Config string `yaml:"config,omitempty"`
	// Realm replaces the default realm of that file (java.security.krb5.realm).
	Realm string `yaml:"realm,omitempty"`
	// KDC replaces the KDCs of that realm. It lists hosts, separated by colons (java.security.krb5.kdc).
	KDC string `yaml:"kdc,omitempty"`
	// Rules map clients' principals to short names; "" stands for DEFAULT (security.auth_to_local).
	Rules string `yaml:"rules,omitempty"`
	// RemoveHost leaves the host out of a client's name (kerberos.removeHostFromPrincipal).
	RemoveHost bool `yaml:"removeHost,omitempty"`
	// RemoveRealm leaves the realm out of a client's name (kerberos.removeRealmFromPrincipal).
	RemoveRealm bool `yaml:"removeRealm,omitempty"`
}

// KeytabLogin is what a Krb5LoginModule in a JAAS file says. It is zero if a section has none.
type KeytabLogin struct {
	// Principal is the Kerberos name, with or without its realm.
	Principal string
	// Keytab is the path of the file with its keys.
	Keytab string
}

// kerberosPath is the place of Kerberos in a Config.
const kerberosPath = "zookeeper.sasl.kerberos"

// plaintextKerberosPath is the place of ZooKeeper.AllowPlaintextKerberos in a Config.
const plaintextKerberosPath = "zookeeper.allowPlaintextKerberos"

// readKerberos reads the settings for Kerberos.
func (p *zooCfgParser) readKerberos() {
	const removeHost, removeRealm = "kerberos.removeHostFromPrincipal", "kerberos.removeRealmFromPrincipal"
	p.text(removeHost, kerberosPath)
	p.text(removeRealm, kerberosPath)
	p.config.ZooKeeper.SASL.Kerberos = Kerberos{
		Config: p.text("java.security.krb5.conf", kerberosPath+".config"),
		Realm:  p.text("java.security.krb5.realm"), KDC: p.text("java.security.krb5.kdc"),
		Rules:      p.text("security.auth_to_local", kerberosPath, kerberosPath+".rules"),
		RemoveHost: p.boolean(removeHost, false), RemoveRealm: p.boolean(removeRealm, false),
	}
	plaintextKey := zooCfgKey(plaintextKerberosPath)
	if _, isSet := p.properties[plaintextKey]; isSet {
		p.text(plaintextKey, plaintextKerberosPath)
		p.config.ZooKeeper.AllowPlaintextKerberos = new(p.boolean(plaintextKey, false))
	}
}

func isKerberosModule(module jaasModule) bool {
	return strings.HasSuffix(module.class.text, ".Krb5LoginModule")
}

// keytabLoginOf returns the Kerberos login among the modules of a section of a JAAS file.
func keytabLoginOf(file string, modules []jaasModule) (login KeytabLogin, problem *Problem) {
	const hint = `write one such module, with useKeyTab=true keyTab="FILE" principal="zookeeper/HOST@REALM"`
	for _, module := range modules {
		if !isKerberosModule(module) {
			continue
		} else if login.Principal != "" {
			return login, module.class.problem(file, hint, "the section has a second module for Kerberos")
		}
		options := optionsOf(module)
		login = KeytabLogin{options["principal"], strings.TrimPrefix(strings.TrimPrefix(options["keyTab"], "file://"), "file:")}
		if login.Principal == "" || login.Keytab == "" || !strings.EqualFold(options["useKeyTab"], "true") {
			return login, module.class.problem(file, hint, "Kerberos needs a principal and its keytab")
		}
	}
	return login, nil
}

// optionsOf returns the options of login modules by name, except those that refer to a system property that is not set.
func optionsOf(modules ...jaasModule) map[string]string {
	options := map[string]string{}
	for _, module := range modules {
		for _, option := range module.options {
			if value, ok := expandProperties(option.value.text); ok {
				options[option.name.text] = value
			}
		}
	}
	return options
}
