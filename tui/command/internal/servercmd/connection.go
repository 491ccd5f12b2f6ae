package servercmd

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"quorumlab/network/keystore"
	"quorumlab/network/server/adminapi"
	"quorumlab/tui/command/internal/cli"
)

// A portKind is one of the two kinds of port at which commands reach a server.
type portKind struct {
	// name is what messages call such a port.
	name string
	// variable is the environment variable that stands for --servers. Each kind has its own, so that
	// one environment serves all commands.
	variable string
	// example is a value of --servers.
	example string
}

var (
	// clientPort speaks ZooKeeper's protocol.
	clientPort = portKind{"client", "QUORUMLAB_SERVERS", "zk1:2181,zk2:2181"}
	// adminPort speaks HTTP.
	adminPort = portKind{"admin", "QUORUMLAB_ADMIN_SERVERS", "zk1:8080,zk2:8080"}
)

// tlsFlags are the flags of which any one turns TLS on.
var tlsFlags = []string{"cacert", "cert", "key", "tls-server-name"}

// The passwords of the stores in --cacert and --cert have no flags, which other users could see with ps.
const (
	trustPasswordVariable = "QUORUMLAB_CACERT_PASSWORD"
	keyPasswordVariable   = "QUORUMLAB_CERT_PASSWORD"
)

// connectionHelp is the paragraph of help that all commands with --servers have in common.
const connectionHelp = "Any of --cacert, --cert and --tls-server-name turns TLS on. The files are in PEM, PKCS12 or JKS, with\n" +
	"passwords in " + trustPasswordVariable + " and " + keyPasswordVariable + ". The flags for the\n" +
	"connection can also be set in the environment, by the variables named below; a flag overrides its\n" +
	"variable. Prefer " + adminapi.LoginVariable + " to --login, which other users can see with ps. With --dir, the\n" +
	"variables for servers and TLS do not apply."

// addConnectionFlags adds the flags that say how to reach servers at the given kind of port.
func addConnectionFlags(set *pflag.FlagSet, kind portKind) {
	set.StringSlice("servers", nil, "the `addresses` of the servers' "+kind.name+" ports, such as "+kind.example+" ($"+kind.variable+")")
	for name, usage := range map[string]string{
		"cacert":          "trust the certificate authorities in this `file` instead of the system's",
		"cert":            "present the client certificate in this `file`",
		"key":             "the `file` with the private key, if that of --cert lacks it",
		"tls-server-name": "the `name` that the servers' certificates must have, instead of the host in --servers",
		"login":           "log in as `NAME:PASSWORD`; other users can read this flag, but not the variable",
	} {
		set.String(name, "", usage+" ($"+variableOf(name)+")")
	}
}

// variableOf returns the environment variable that stands for a flag other than --servers.
func variableOf(flag string) string {
	return "QUORUMLAB_" + strings.ToUpper(strings.ReplaceAll(flag, "-", "_"))
}

// An option is the value of a flag or of its environment variable.
type option struct {
	value string
	// source is the name of the flag or the variable, for error messages.
	source string
}

// readOption returns the value of a flag if it was given, and otherwise that of its variable. The
// variable is not simply the flag's default, because the help would show a password.
func readOption(set *pflag.FlagSet, flag string) option {
	if set.Changed(flag) {
		return option{set.Lookup(flag).Value.String(), "--" + flag}
	}
	return option{os.Getenv(variableOf(flag)), variableOf(flag)}
}

// A connection says how to reach a cluster, according to the flags and the environment.
type connection struct {
	kind portKind
	// servers is empty if a local cluster is meant.
	servers []endpoint
	// chroot is the key below which all others are, without a leading slash. It is "" for the root.
	chroot string
	// login is NAME:PASSWORD, or "".
	login string
}

// An endpoint is one port of one server.
type endpoint struct {
	// address is host:port.
	address string
	// tls is nil if the port is reached without TLS.
	tls *tls.Config
}

// addresses returns the host:port of each server.
func (c connection) addresses() []string {
	return cli.Map(c.servers, func(e endpoint) string { return e.address })
}

// url returns the URL of an admin port.
func (e endpoint) url() string {
	if e.tls != nil {
		return "https://" + e.address
	}
	return "http://" + e.address
}

// readConnection validates the flags of addConnectionFlags, their variables and --dir, and reads the
// files that they name.
func readConnection(set *pflag.FlagSet, kind portKind) (c connection, err error) {
	login := readOption(set, "login")
	if name, _, hasPassword := strings.Cut(login.value, ":"); login.value != "" && (name == "" || !hasPassword) {
		return c, cli.UsageError("", "%s is not of the form NAME:PASSWORD", login.source)
	}
	c = connection{kind: kind, login: login.value}
	servers, err := readServers(set, kind)
	if err != nil {
		return c, err
	}
	if servers.value != "" {
		if err := c.parseServers(servers, set); err != nil {
			return c, err
		}
	}
	usesTLS := slices.ContainsFunc(c.servers, func(e endpoint) bool { return e.tls != nil })
	for _, flag := range tlsFlags {
		if set.Changed(flag) && readOption(set, flag).value != "" && !usesTLS {
			return c, cli.UsageError("name the servers with --servers, without http://", "--%s has no effect, because no server is reached with TLS", flag)
		}
	}
	return c, nil
}

// readServers returns the list of servers as the user wrote it. It is empty if a local cluster is meant.
func readServers(set *pflag.FlagSet, kind portKind) (option, error) {
	list, _ := set.GetStringSlice("servers")
	dir, _ := set.GetString("dir")
	switch {
	case set.Changed("servers") && dir != "":
		return option{}, cli.UsageError("", "use either --servers or --dir")
	case set.Changed("servers") && strings.Join(list, "") == "":
		return option{}, cli.UsageError("for example --servers "+kind.example, "--servers is empty")
	case set.Changed("servers"):
		return option{strings.Join(list, ","), "--servers"}, nil
	case dir != "":
		return option{}, nil
	case os.Getenv(kind.variable) == "" && serversVariable() != "": // The last local cluster is hardly meant.
		return option{}, cli.UsageError("set "+kind.variable+", or use --servers or --dir",
			"this command needs the servers' %s ports, and only %s is set", kind.name, serversVariable())
	}
	return option{os.Getenv(kind.variable), kind.variable}, nil
}

// serversVariable returns the name of an environment variable that lists servers, or "" if none is set.
func serversVariable() string {
	for _, kind := range []portKind{adminPort, clientPort} {
		if os.Getenv(kind.variable) != "" {
			return kind.variable
		}
	}
	return ""
}

// parseServers sets c.servers and c.chroot. Client ports are written as in ZooKeeper's connect
// strings. An admin port may be a URL, whose scheme decides whether TLS is used.
func (c *connection) parseServers(servers option, set *pflag.FlagSet) error {
	list, example := servers.value, "for example --servers "+c.kind.example
	if before, _, found := strings.Cut(list, "@"); found && (c.kind == adminPort || !strings.Contains(before, "/")) { // A chroot may have an @.
		return cli.UsageError("put it in "+adminapi.LoginVariable, "%s must not contain a login", servers.source)
	}
	if c.kind == clientPort {
		if strings.Contains(list, "://") {
			return cli.UsageError(example+"; --cacert turns TLS on", "%s has a URL, but client ports do not speak HTTP", servers.source)
		}
		var chroot string
		list, chroot, _ = strings.Cut(list, "/")
		var err error
		if c.chroot, err = ParseKey("/" + chroot); err != nil || strings.Contains(chroot, ",") {
			return cli.UsageError(example+"/shop, with one path after the last server", "%s: %q is not a chroot path", servers.source, "/"+chroot)
		}
	}
	config, hasOptions, err := readTLS(set)
	if err != nil {
		return err
	}
	for text := range strings.SplitSeq(list, ",") {
		address, isHTTP := strings.CutPrefix(strings.TrimSuffix(strings.TrimSpace(text), "/"), "http://")
		address, isHTTPS := strings.CutPrefix(address, "https://")
		host, port, err := net.SplitHostPort(address)
		if _, portErr := strconv.ParseUint(port, 10, 16); err != nil || portErr != nil || strings.Contains(host, "/") {
			return cli.UsageError(example, "%s: %q is not an address: use host:port", servers.source, text)
		}
		server := endpoint{address: address}
		if isHTTPS || hasOptions && !isHTTP {
			server.tls = config
		}
		c.servers = append(c.servers, server)
	}
	return nil
}

// readTLS returns the configuration for the servers that are reached with TLS, and reports whether
// the user has set any option for it.
func readTLS(set *pflag.FlagSet) (config *tls.Config, hasOptions bool, err error) {
	authorities, certificate, key := readOption(set, "cacert"), readOption(set, "cert"), readOption(set, "key")
	config = &tls.Config{ServerName: readOption(set, "tls-server-name").value}
	if authorities.value != "" {
		text, err := os.ReadFile(authorities.value)
		if err != nil {
			return nil, false, cli.UsageError("", "%s: %w", authorities.source, err)
		}
		if config.RootCAs = x509.NewCertPool(); !config.RootCAs.AppendCertsFromPEM(text) {
			store, err := keystore.Load(keystore.Files{Authority: authorities.value, AuthorityPassword: os.Getenv(trustPasswordVariable)})
			if err != nil {
				return nil, false, cli.UsageError("a store in PKCS12 or JKS needs its password in "+trustPasswordVariable, "%s: %w", authorities.source, err)
			}
			config.RootCAs = store.Trusted
		}
	}
	if certificate.value == "" && key.value != "" {
		return nil, false, cli.UsageError("add --cert FILE", "%s names a key, but there is no client certificate", key.source)
	}
	if certificate.value != "" {
		load := func() (tls.Certificate, error) {
			// Unlike package keystore, this also reads a pipe, as in --key <(command).
			if pair, err := tls.LoadX509KeyPair(certificate.value, cmp.Or(key.value, certificate.value)); err == nil {
				return pair, nil
			}
			store, err := keystore.Load(keystore.Files{Certificate: certificate.value, Key: key.value, KeyPassword: os.Getenv(keyPasswordVariable)})
			if err != nil {
				return tls.Certificate{}, err
			}
			return store.Certificate, nil
		}
		first, err := load()
		if err != nil {
			return nil, false, cli.UsageError("a certificate in PEM needs its key in the same file or in --key; a store in PKCS12 or JKS needs its password in "+keyPasswordVariable,
				"%s: the client certificate %s cannot be used: %w", certificate.source, certificate.value, err)
		}
		// A recipe may run for longer than a certificate is valid. Also, Config.Certificates would hold
		// back a certificate from an authority that the server does not list, which would look like none.
		config.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			if renewed, err := load(); err == nil {
				return &renewed, nil
			}
			return &first, nil
		}
	}
	return config, authorities.value != "" || certificate.value != "" || config.ServerName != "", nil
}

// withServers lets a subcommand of `cluster` work on servers that `cluster up` did not start, and
// returns it.
func withServers(cmd *cobra.Command) *cobra.Command {
	addConnectionFlags(cmd.Flags(), adminPort)
	cmd.Long = cmp.Or(cmd.Long, cmd.Short+".") + "\n\n" +
		"Give the admin ports in --servers, unless the lab's `cluster up` has started the cluster. An address that\n" +
		"begins with http:// or https:// is reached in that way, whatever the other flags say.\n" + connectionHelp
	return cmd
}

// LocalOnly makes a subcommand of `cluster` refuse --servers and the flags that go with it, and
// returns it. hint says what to do instead.
func LocalOnly(hint string, cmd *cobra.Command) *cobra.Command {
	hidden := pflag.NewFlagSet("", pflag.ContinueOnError)
	addConnectionFlags(hidden, adminPort)
	hidden.VisitAll(func(flag *pflag.Flag) { flag.Hidden = true })
	cmd.Flags().AddFlagSet(hidden)
	checkArgs := cmd.Args
	cmd.Args = func(cmd *cobra.Command, args []string) error {
		for _, flag := range append([]string{"servers", "login"}, tlsFlags...) {
			if cmd.Flags().Changed(flag) {
				return cli.UsageError(hint, "%s works only with a folder on this machine, and takes no --%s", cmd.CommandPath(), flag)
			}
		}
		if dir, err := cmd.Flags().GetString("dir"); err == nil && dir == "" && serversVariable() != "" {
			return cli.UsageError("name the folder with --dir", "%s works only with a folder on this machine, not with the servers in %s", cmd.CommandPath(), serversVariable())
		}
		return checkArgs(cmd, args)
	}
	return cmd
}
