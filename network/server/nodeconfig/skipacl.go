package nodeconfig

import (
	"slices"
	"strings"
)

// readSkipACL reads skipACL. ZooKeeper takes every value but yes for no, even true and YES. Some
// charts write true, so that is accepted with a warning, and the ACLs stay in force.
func (p *zooCfgParser) readSkipACL() {
	value := p.text("skipACL", "zookeeper.skipACL")
	p.config.ZooKeeper.SkipACL = value == "yes"
	if value == "yes" || value == "" || strings.EqualFold(value, "no") || strings.EqualFold(value, "false") {
		return
	}
	settings := p.config.ZooCfg.Settings
	i := slices.IndexFunc(settings, func(s Setting) bool { return s.Text == p.properties["skipACL"].String() })
	settings[i].Support, settings[i].Note = Unsupported, "ACLs are checked, as in ZooKeeper. Only skipACL=yes turns them off."
}

// validateSkipACL returns a Problem if skipACL has no effect, or defeats another protection.
func (c *Config) validateSkipACL() error {
	switch {
	case !c.ZooKeeper.SkipACL:
	case !IsZooKeeper(c.Protocol):
		return c.ErrorAt("$.zookeeper.skipACL", "remove it", "skipACL needs the protocol zookeeper")
	case c.HTTP.RootACL:
		return c.ErrorAt("$.zookeeper.skipACL", "remove one of the two",
			"any client could change the ACL of the root znode, and http.rootACL would then let it log in at the admin port")
	}
	return nil
}
