package kerberos

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/jcmturner/gokrb5/v8/config"
	"github.com/jcmturner/gokrb5/v8/keytab"

	"quorumlab/network/privatefile"
)

// Credentials are a principal and the file that has its keys. The file is read whenever a key is needed, so it can be replaced.
type Credentials struct {
	// Principal is the owner of the keys.
	Principal Principal
	// Keytab is the file's path.
	Keytab string
}

// Check returns an error unless the keytab has an AES key of the principal.
func (c Credentials) Check() error {
	keys, err := c.readKeys()
	if err == nil && len(typesOf(keys, c.Principal)) == 0 {
		err = fmt.Errorf("%s has no AES key of %s", c.Keytab, c.Principal)
	}
	return err
}

func (c Credentials) readKeys() (keys *keytab.Keytab, err error) {
	defer catchPanic(&err)
	content, err := privatefile.ReadConfig(c.Keytab)
	if err != nil {
		return nil, err
	}
	if keys = keytab.New(); keys.Unmarshal(content) != nil { // The library's error quotes the keys.
		return nil, fmt.Errorf("%s is not a keytab", c.Keytab)
	}
	for i := range keys.Entries { // The library takes the key with the latest time for the current one, but tools give all the same.
		keys.Entries[i].Timestamp = time.Unix(int64(keys.Entries[i].KVNO), 0)
	}
	return keys, nil
}

// typesOf returns the supported types of which keys has one for a principal.
func typesOf(keys *keytab.Keytab, p Principal) []int32 {
	return slices.DeleteFunc(slices.Clone(aesTypes), func(keyType int32) bool {
		_, _, err := keys.GetEncryptionKey(p.name(), p.Realm, 0, keyType)
		return err != nil
	})
}

// Config is what a server needs of a krb5.conf.
type Config struct {
	// DefaultRealm is the realm of names without one, or "".
	DefaultRealm string
	// text is parsed for each use, because the library reorders the KDCs in what it has parsed.
	text string
}

// usedDefault matches the lines of the section libdefaults that count. The library refuses valid values of some others.
var usedDefault = regexp.MustCompile(`^(default_realm|dns_lookup_kdc|udp_preference_limit)\s*=`)

var kdcLine = regexp.MustCompile(`^kdc\s*=`)

// ParseConfig parses the text of a krb5.conf. It does not follow the directives include and includedir.
func ParseConfig(text string) (Config, error) {
	defaults, realms, section := "[libdefaults]\ndns_lookup_kdc = true\n", "[realms]\n", ""
	depth := 0
	for line := range strings.Lines(text) {
		switch line = strings.TrimSpace(line); {
		case strings.HasPrefix(line, "["):
			section, _, _ = strings.Cut(line[1:], "]")
		case section == "libdefaults" && usedDefault.MatchString(line):
			defaults += line + "\n"
		case section != "realms" || strings.HasPrefix(line, "#") || strings.HasPrefix(line, ";"):
		case strings.HasSuffix(line, "{"): // The library cannot read the blocks within a realm.
			if depth++; depth == 1 {
				realms += line + "\n"
			}
		case strings.HasPrefix(line, "}"):
			if depth--; depth == 0 {
				realms += "}\n"
			}
		case depth == 1 && kdcLine.MatchString(line):
			realms += line + "\n"
		}
	}
	c := Config{text: defaults + realms}
	parsed, err := c.parse()
	if err == nil {
		c.DefaultRealm = parsed.LibDefaults.DefaultRealm
	}
	return c, err
}

func (c Config) parse() (parsed *config.Config, err error) {
	defer catchPanic(&err)
	return config.NewFromString(c.text)
}
