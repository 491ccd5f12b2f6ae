package servercmd

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"syscall"
	"time"

	"quorumlab/network/tcp"
	"quorumlab/tui/command/internal/cli"
)

// A client cannot tell from its own connection why that failed: a server closes it in the same way if
// it has no quorum, if it expects TLS, and if it does not. So the commands find the reason with
// connections of their own, on which they send the four-letter word srvr and never the login.

// A condition is what a probe has found at one port.
type condition int

const (
	// The port is of the right kind, and accepts the TLS options.
	serving condition = iota
	noQuorum

	// Nothing is known about the port yet, and waiting may help.
	silent
	closesConnections

	// The server cannot be reached for now.
	refused
	unreachable
	resolverFailed

	// The user's options do not fit the server.
	unknownHost
	notTLS
	needsTLS
	unknownAuthority
	wrongName
	invalidCertificate
	certificateMissing
	certificateRejected
	handshakeFailed
	speaksHTTP
	speaksNoHTTP
)

// conditionTexts holds the message and the hint for each condition.
var conditionTexts = map[condition]struct{ message, hint string }{
	serving:             {"the server runs, but did not complete the request", "see its log; a server that awaits a restore accepts no clients"},
	noQuorum:            {"the server runs, but has no quorum", "a majority of the servers must run and reach each other, and the ensemble must not be exported; see `quorumlab cluster status`"},
	silent:              {"no answer in time", "the server may be paused or overloaded, or a firewall may drop the packets"},
	closesConnections:   {"the server closes connections without an answer", "it may be starting, or at its limit of connections per client address (maxClientCnxns)"},
	refused:             {"connection refused", "check the port, and that the server runs; `quorumlab cluster status` shows which do"},
	unreachable:         {"the host cannot be reached", "check the address and the network"},
	resolverFailed:      {"the host name cannot be resolved", "check the name, and this machine's DNS servers"},
	unknownHost:         {"unknown host", "check the name in --servers"},
	notTLS:              {"the TLS handshake failed: this port does not use TLS", "name the port for TLS, or leave out the TLS flags and their variables"},
	needsTLS:            {"this port requires TLS", "name the authority that signed the server's certificate with --cacert FILE"},
	unknownAuthority:    {"the TLS handshake failed: the server's certificate is signed by an unknown authority", "name that authority's certificate with --cacert FILE"},
	wrongName:           {"the TLS handshake failed: the server's certificate is for another name", "use one of its names in --servers or in --tls-server-name"},
	invalidCertificate:  {"the TLS handshake failed: the server's certificate is not valid", "check its dates and uses, and this machine's clock"},
	certificateMissing:  {"the TLS handshake failed: the server requires a client certificate", "give one with --cert FILE and --key FILE"},
	certificateRejected: {"the TLS handshake failed: the server rejected the client certificate", "it must be valid now, and signed by an authority in the server's trust store"},
	handshakeFailed:     {"the TLS handshake failed", "see the server's log"},
	speaksHTTP:          {"this port speaks HTTP, not ZooKeeper's protocol", "name the client port (clientPort or secureClientPort), not the admin port"},
	speaksNoHTTP:        {"this port does not speak HTTP", "name the admin port (admin.serverPort), not the client port"},
}

// isReached reports whether the port has answered in the expected protocol.
func (c condition) isReached() bool { return c <= noQuorum }

// isDown reports whether the server certainly cannot be reached at the moment.
func (c condition) isDown() bool { return c >= refused && c <= unknownHost }

// isMistake reports whether the user has to change an option.
func (c condition) isMistake() bool { return c >= unknownHost }

// A diagnosis is the result of probing one port.
type diagnosis struct {
	address   string
	condition condition
	// detail is an error that says more than the condition, or nil.
	detail error
}

// describe returns the diagnosis in words, without the address.
func (d diagnosis) describe() string {
	if d.detail != nil {
		return fmt.Sprintf("%s (%v)", conditionTexts[d.condition].message, d.detail)
	}
	return conditionTexts[d.condition].message
}

// diagnose finds out whether a port of the given kind can be used, and if not, why.
func diagnose(ctx context.Context, server endpoint, kind portKind) diagnosis {
	reply, err := probe(ctx, server)
	d := diagnosis{address: server.address}
	switch isHTTP := strings.HasPrefix(reply, "HTTP/"); {
	case err != nil:
		d.condition, d.detail = classify(err, server)
	case isHTTP && kind == clientPort:
		d.condition = speaksHTTP
	case !isHTTP && kind == adminPort:
		d.condition = speaksNoHTTP
	case strings.Contains(reply, "not currently serving"): // ZooKeeper's clients read this sentence, too.
		d.condition = noQuorum
	}
	if d.condition != closesConnections {
		return d
	}
	if server.tls != nil {
		if _, err := probe(ctx, endpoint{address: server.address}); err == nil {
			d.condition = notTLS
		}
		return d
	}
	// This probe trusts nobody. To be shown a certificate is proof enough.
	_, err = probe(ctx, endpoint{server.address, &tls.Config{RootCAs: x509.NewCertPool()}})
	if _, sawCertificate := errors.AsType[*tls.CertificateVerificationError](err); sawCertificate || isAlert(err) {
		d.condition = needsTLS
	}
	return d
}

// A clientCertificateError is a TLS alert that followed the server's request for a client certificate.
type clientCertificateError struct{ error }

// probe sends the line srvr to a port, and returns the beginning of the reply. ZooKeeper always answers
// that with text, and so does an HTTP server. Waiting for the reply also completes a handshake of TLS
// 1.3, where the server checks the client's certificate only after the client has finished.
func probe(ctx context.Context, server endpoint) (reply string, err error) {
	socket, err := tcp.Dial(ctx, "tcp", server.address)
	if err != nil {
		return "", err
	}
	defer socket.Close()
	defer context.AfterFunc(ctx, func() { socket.SetDeadline(time.Now()) })()
	conn, wantsCertificate := socket, false
	if server.tls != nil {
		config := server.tls.Clone()
		if config.ServerName == "" {
			config.ServerName, _, _ = net.SplitHostPort(server.address)
		}
		config.GetClientCertificate = func(request *tls.CertificateRequestInfo) (*tls.Certificate, error) {
			if wantsCertificate = true; server.tls.GetClientCertificate == nil {
				return &tls.Certificate{}, nil
			}
			return server.tls.GetClientCertificate(request)
		}
		conn = tls.Client(socket, config)
	}
	io.WriteString(conn, "srvr\n") // After a write error the read fails too, and may have the server's alert.
	text := make([]byte, 128)
	length, err := io.ReadAtLeast(conn, text, len("HTTP/"))
	switch {
	case wantsCertificate && isAlert(err):
		return "", clientCertificateError{err}
	case err == nil && text[0] < ' ':
		return "", errors.New("the reply is not text") // Java answers plain text with a TLS alert.
	}
	return string(text[:length]), err
}

// isAlert reports whether err is an alert from the other side of a TLS connection. Package tls does
// not export its type.
func isAlert(err error) bool {
	opError, ok := errors.AsType[*net.OpError](err)
	return ok && opError.Op == "remote error"
}

// classify returns the condition that the error of a probe proves, and any detail that helps the user.
func classify(err error, server endpoint) (c condition, detail error) {
	if dnsError, ok := errors.AsType[*net.DNSError](err); ok && dnsError.IsNotFound {
		return unknownHost, nil
	} else if ok {
		return resolverFailed, errors.New(dnsError.Err)
	}
	if verification, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		if _, ok := errors.AsType[x509.UnknownAuthorityError](err); ok {
			return unknownAuthority, fmt.Errorf("its issuer is %q", verification.UnverifiedCertificates[0].Issuer)
		} else if _, ok := errors.AsType[x509.HostnameError](err); ok {
			return wrongName, verification.Err
		}
		return invalidCertificate, verification.Err
	}
	_, isAboutCertificate := errors.AsType[clientCertificateError](err)
	_, isOtherProtocol := errors.AsType[tls.RecordHeaderError](err)
	opError, isOpError := errors.AsType[*net.OpError](err)
	switch {
	case isAboutCertificate && server.tls.GetClientCertificate == nil:
		return certificateMissing, nil
	case isAboutCertificate:
		return certificateRejected, err
	case isOtherProtocol:
		return notTLS, nil
	case isAlert(err):
		return handshakeFailed, err
	case errors.Is(err, syscall.ECONNREFUSED):
		return refused, nil
	case isOpError && opError.Timeout():
		return silent, nil
	case isOpError && opError.Op == "dial" && !errors.Is(err, syscall.ECONNRESET):
		return unreachable, opError.Err
	}
	return closesConnections, nil
}

// probeTimeout is how long a server gets to answer a probe, unless the command is out of time already.
const probeTimeout = 5 * time.Second

// diagnoses holds the diagnoses of a cluster's servers.
type diagnoses []diagnosis

// diagnoseAll probes all servers at once, for at most timeout. It returns as soon as one of them is
// serving, and then only with that one.
func (c connection) diagnoseAll(ctx context.Context, timeout time.Duration) diagnoses {
	all, finished := make(diagnoses, len(c.servers)), make(chan int, len(c.servers))
	for i, server := range c.servers {
		go func() {
			ctx, cancel := context.WithTimeout(ctx, timeout)
			defer cancel()
			all[i] = diagnose(ctx, server, c.kind)
			finished <- i
		}()
	}
	for range c.servers {
		if i := <-finished; all[i].condition == serving {
			return diagnoses{all[i]}
		}
	}
	return all
}

// has reports whether the condition of any server satisfies test.
func (all diagnoses) has(test func(condition) bool) bool {
	return slices.ContainsFunc(all, func(d diagnosis) bool { return test(d.condition) })
}

// isHopeless reports whether there is no reason to keep trying. If waitsForServers is true, a server
// that is down is such a reason, unless another one has shown that an option is wrong.
func (all diagnoses) isHopeless(waitsForServers bool) bool {
	if all.has(func(c condition) bool { return !c.isDown() && !c.isMistake() }) {
		return false
	}
	return !waitsForServers || all.has(func(c condition) bool { return !c.isDown() })
}

// toError returns the error of a command that no server has served, with a line for each server. The
// exit code is 2 if the user has to change an option, and 3 if it may help to try again.
func (all diagnoses) toError() error {
	code, summary := cli.ExitInconclusive, "cannot connect to any server"
	if all.has(condition.isReached) {
		summary = "no server serves clients"
	} else if all.has(condition.isMistake) {
		code = cli.ExitUsage
	}
	var lines, hints []string
	if len(all) > 1 {
		lines = []string{summary}
	}
	for _, d := range all {
		lines = append(lines, d.address+": "+d.describe())
		if hint := "hint: " + conditionTexts[d.condition].hint; !slices.Contains(hints, hint) {
			hints = append(hints, hint)
		}
	}
	return &cli.ExitError{Code: code, Err: errors.New(strings.Join(append(lines, hints...), "\n  "))}
}
