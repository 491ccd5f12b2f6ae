package kerberos

import (
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"github.com/jcmturner/gokrb5/v8/iana/nametype"
	"github.com/jcmturner/gokrb5/v8/types"
)

// A Principal is a Kerberos name: primary/host@REALM, or primary@REALM.
type Principal struct {
	// Primary names a user or a service.
	Primary string
	// Host is the second component, or "".
	Host string
	// Realm is the realm.
	Realm string
}

var principalSyntax = regexp.MustCompile(`^([^/@\\[:cntrl:]]+)(?:/([^/@\\[:cntrl:]]+))?(?:@([^/@\\[:cntrl:]]+))?$`)

// ParsePrincipal parses a name with one or two components. If it has no realm, it gets defaultRealm.
func ParsePrincipal(text, defaultRealm string) (Principal, error) {
	match := principalSyntax.FindStringSubmatch(text)
	if match == nil {
		return Principal{}, fmt.Errorf("%.200q is not a principal such as zookeeper/zk1.example.com@EXAMPLE.COM", text)
	}
	p := Principal{match[1], match[2], match[3]}
	if p.Realm == "" {
		p.Realm = defaultRealm
	}
	if p.Realm == "" {
		return p, fmt.Errorf("the principal %.200q has no realm, and there is no default", text)
	}
	return p, nil
}

// principalOf converts a name from a ticket. It refuses one that could pass for another as text.
func principalOf(name types.PrincipalName, realm string) (Principal, error) {
	p, err := ParsePrincipal(name.PrincipalNameString()+"@"+realm, "")
	if err == nil && !p.name().Equal(name) {
		err = fmt.Errorf("a component of the principal %.200q has a slash", p)
	}
	return p, err
}

// String returns the name with its realm.
func (p Principal) String() string { return p.name().PrincipalNameString() + "@" + p.Realm }

func (p Principal) name() types.PrincipalName {
	if p.Host == "" {
		return types.PrincipalName{NameType: nametype.KRB_NT_PRINCIPAL, NameString: []string{p.Primary}}
	}
	return types.PrincipalName{NameType: nametype.KRB_NT_PRINCIPAL, NameString: []string{p.Primary, p.Host}}
}

// Naming turns a client's principal into the name that ACLs have for it, as ZooKeeper does.
type Naming struct {
	// Rules give the first part of the name (security.auth_to_local).
	Rules []Rule
	// DefaultRealm is the realm to which the rule DEFAULT applies.
	DefaultRealm string
	// RemovesHost leaves the host out (kerberos.removeHostFromPrincipal).
	RemovesHost bool
	// RemovesRealm leaves the realm out (kerberos.removeRealmFromPrincipal).
	RemovesRealm bool
}

// Name returns the name of a principal. If no rule gives a short name, it is the whole principal.
func (n *Naming) Name(p Principal) string {
	for _, rule := range n.Rules {
		name, applies := rule.apply(p, n.DefaultRealm)
		if !applies {
			continue
		} else if name == "" || strings.ContainsAny(name, "/@") {
			break
		}
		if p.Host != "" && !n.RemovesHost {
			name += "/" + p.Host
		}
		if !n.RemovesRealm {
			name += "@" + p.Realm
		}
		return name
	}
	return p.String()
}

// A Rule is DEFAULT, or RULE:[COMPONENTS:FORMAT](FILTER)s/PATTERN/REPLACEMENT/g, whose last parts are optional.
type Rule struct {
	// components is 0 for DEFAULT.
	components          int
	format, replacement string
	filter, pattern     *regexp.Regexp
	isGlobal            bool
}

var (
	ruleSyntax = regexp.MustCompile(`^\s*(?:DEFAULT|RULE:\[([1-9]):([^\]]*)](?:\(([^)]*)\))?(?:s/([^/]*)/([^/]*)/(g)?)?)`)
	// reference matches $N in a format or a replacement.
	reference = regexp.MustCompile(`\$\d`)
)

// ParseRules parses rules in Hadoop's syntax, which ZooKeeper shares.
func ParseRules(text string) (rules []Rule, err error) {
	for strings.TrimSpace(text) != "" {
		match := ruleSyntax.FindStringSubmatch(text)
		if match == nil {
			return nil, fmt.Errorf("%q does not begin with a rule", text)
		}
		text = text[len(match[0]):]
		rule := Rule{format: match[2], replacement: reference.ReplaceAllStringFunc(match[5], func(r string) string { return "${" + r[1:] + "}" }), isGlobal: match[6] != ""}
		rule.components, _ = strconv.Atoi(match[1])
		for _, r := range reference.FindAllString(rule.format, -1) {
			if int(r[1]-'0') > rule.components {
				err = fmt.Errorf("there is no component %s", r)
			}
		}
		var filterErr, patternErr error
		if match[3] != "" {
			rule.filter, filterErr = regexp.Compile("^(?:" + match[3] + ")$")
		}
		if match[4] != "" {
			rule.pattern, patternErr = regexp.Compile(match[4])
		}
		if err = errors.Join(err, filterErr, patternErr); err != nil {
			return nil, fmt.Errorf("%s: %w", strings.TrimSpace(match[0]), err)
		}
		rules = append(rules, rule)
	}
	return rules, nil
}

func (r *Rule) apply(p Principal, defaultRealm string) (name string, applies bool) {
	if r.components == 0 {
		return p.Primary, p.Realm == defaultRealm
	}
	parts := append([]string{p.Realm}, p.name().NameString...)
	if len(parts)-1 != r.components {
		return "", false
	}
	name = reference.ReplaceAllStringFunc(r.format, func(r string) string { return parts[r[1]-'0'] })
	switch {
	case r.filter != nil && !r.filter.MatchString(name):
		return "", false
	case r.pattern == nil:
	case r.isGlobal:
		name = r.pattern.ReplaceAllString(name, r.replacement)
	default:
		if at := r.pattern.FindStringSubmatchIndex(name); at != nil {
			name = name[:at[0]] + string(r.pattern.ExpandString(nil, r.replacement, name, at)) + name[at[1]:]
		}
	}
	return name, true
}
