package nodeconfig

import "strings"

// readSkipACL reads skipACL. ZooKeeper takes every value but yes for no, even true and YES, so the
// operator's intent is unclear with those, and they are refused.
func (p *zooCfgParser) readSkipACL() {
	value := p.text("skipACL", "zookeeper.skipACL")
	p.config.ZooKeeper.SkipACL = value == "yes"
	if value != "yes" && value != "" && !strings.EqualFold(value, "no") && !strings.EqualFold(value, "false") {
		p.reject("skipACL", "write yes to turn ACLs off, or no to keep them", "skipACL is %q, which ZooKeeper takes for no", value)
	}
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
