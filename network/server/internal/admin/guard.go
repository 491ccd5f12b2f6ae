package admin

import (
	"context"
	"crypto/sha256"
	"crypto/subtle"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"strings"

	"quorumlab/network/server/adminapi"
	"quorumlab/network/tcp"
	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper/tree"
)

// A listener that needs no login trusts anyone who reaches it. That must not include a web page open
// in such a person's browser: its script may send requests to any address, and through a name that
// the page's owner points at the node (DNS rebinding) it could even read the answers.

// GuardClients wraps the HTTP handler for a node's clients. It rejects requests that come from a
// web page, and those that lack the login if one is configured.
func (s *Service) GuardClients(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		loggedIn := s.isOwnLogin(loginOf(r))
		if loggedIn || r.TLS != nil && s.config.Login == "" { // The handshake is all that the second kind has to pass.
			protectConnection(r)
		}
		if rejection := s.checkAccess(r, s.config.Login != "", loggedIn); rejection != nil {
			s.clientRefusals.Log("address", r.RemoteAddr, "reason", rejection.Message)
			s.writeError(w, rejection)
			return
		}
		next.ServeHTTP(w, r)
	})
}

// Access says who may do what through a node's admin API.
type Access struct {
	// NeedsLogin is true if every admin request except for health and metrics needs a login, even
	// if the node's own login (Config.Login) is not set.
	NeedsLogin bool
	// Owner, if not "", is the only login. Whoever can read the data folder has it.
	Owner adminapi.OwnerLogin
	// OwnerFolder is the absolute path of that folder.
	OwnerFolder string
	// OwnsRoot, if not nil, reports whether the ACL of the root znode makes a login an administrator's. isCurrent is true
	// if the node has just answered a linearizable read.
	OwnsRoot func(login string, isCurrent bool) bool
	// IsAdministrator, if not nil, reports whether a login (NAME:PASSWORD) gives access to the
	// admin API. It allows for logins besides the one in the node's configuration.
	IsAdministrator func(login string) bool
	// IsPublic, if not nil, reports whether a URL path that another package serves needs no login,
	// because it only shows health or metrics.
	IsPublic func(path string) bool
	// Disabled has an entry for each admin operation that is turned off (OperationMembers,
	// OperationBackup or OperationRestore). The value tells the operator how to turn it on.
	Disabled map[string]string
	// LoginHint tells an operator how to get a login.
	LoginHint string
	// HostHint tells an operator how to allow another name in the Host header of admin requests.
	HostHint string
	// Audit, if not nil, records an admin request in the audit log. result is "invoked", "success",
	// "failure", or "refused" if the caller has no access.
	Audit func(user, address, operation, result string)
}

// The admin operations that a configuration can disable, by their names in the audit log.
const (
	OperationMembers = "reconfig"
	OperationBackup  = "backup"
	OperationRestore = "restore"
)

// GuardAdmin wraps next, the HTTP handler of the admin API, with access control. Health and metrics
// are served without a login, whatever the Host header, and so is /v1/status if Config.Login is
// empty. Any other request must satisfy the rules in access, and is recorded in the audit log.
func (s *Service) GuardAdmin(next http.Handler, access Access) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		login, path := loginOf(r), r.URL.Path
		public := path == "/healthz" || path == "/readyz" || path == "/metrics" || access.IsPublic != nil && access.IsPublic(path)
		loggedIn := s.isAdministrator(r, access, login)
		rejection := s.checkAccess(r, access.NeedsLogin || s.config.Login != "", loggedIn)
		isOpen := public || path == "/v1/status" && s.config.Login == ""
		if !isOpen && login != "" && access.OwnsRoot != nil && rejection != nil && rejection.Kind == adminapi.Unauthorized {
			loggedIn, rejection = s.checkCurrentRoot(r, access, login)
		}
		if rejection != nil && access.Owner != "" && s.node.Driver() == nil { // The login is not in its file yet.
			rejection = toAPIError(stoppedError())
		}
		if path == "/healthz" && access.Owner != "" {
			w.Header().Set(adminapi.OwnerFolderHeader, url.QueryEscape(access.OwnerFolder))
		}
		if loggedIn {
			protectConnection(r)
		}
		if rejection == nil {
			r = r.WithContext(context.WithValue(r.Context(), authorizedKey{}, true))
		}
		if isOpen || path == "/v1/status" && rejection == nil {
			// A right login protects the connection, and may show more, so any path can serve to guess passwords.
			// The owner's login cannot be guessed, and a command may send another until it has found that.
			if login != "" && !loggedIn && access.Owner == "" {
				s.refusals.Log("operation", operationOf(r), "address", r.RemoteAddr, "reason", "the login is wrong")
			}
			next.ServeHTTP(w, r)
			return
		}
		operation := operationOf(r)
		switch hint, disabled := access.Disabled[operation]; {
		case rejection == nil && disabled:
			rejection = adminapi.NewError(adminapi.Forbidden, "the configuration disables the operation "+operation, hint)
		case rejection != nil && rejection.Kind == adminapi.Unauthorized && access.LoginHint != "":
			rejection.Hint += "; " + access.LoginHint
		case rejection != nil && rejection.Kind == adminapi.Forbidden && !s.isOwnHost(r.Host):
			rejection.Hint = access.HostHint
		}
		user, _, hasPassword := strings.Cut(login, ":")
		// A text without a colon may be a password. A caller who needs no login must not be able to
		// act under somebody else's name.
		if !hasPassword || rejection == nil && !loggedIn {
			user = ""
		}
		s.serveAudited(w, r, next, access, user, rejection)
	})
}

// isAdministrator reports whether the login of a request is one of the admin API.
func (s *Service) isAdministrator(r *http.Request, access Access, login string) bool {
	if login == "" {
		return false
	}
	if local, ok := r.Context().Value(http.LocalAddrContextKey).(net.Addr); ok && access.Owner != "" {
		return isSameLogin(login, access.Owner.At(local)) || isSameLogin(login, string(access.Owner))
	}
	return s.isOwnLogin(login) || access.IsAdministrator != nil && access.IsAdministrator(login) || access.OwnsRoot != nil && access.OwnsRoot(login, false)
}

// checkCurrentRoot checks a login against the root's ACL once the node has caught up, which a node that has just started has not.
func (s *Service) checkCurrentRoot(r *http.Request, access Access, login string) (loggedIn bool, rejection *adminapi.Error) {
	answer, ok := s.rootProbes.GetUnless(r.Context().Done(), func() tcp.Response {
		if s.node.Driver() == nil {
			return tcp.Response{Err: tcp.ErrStopped}
		}
		return s.probe(tree.Probe{})
	})
	if !ok || answerError(answer) != nil {
		return false, adminapi.NewError(protocols.NoQuorum, "the login is wrong, or this node needs a quorum to check it against the ACL of the root",
			"try another node, or the login of http.login")
	}
	loggedIn = access.OwnsRoot(login, true)
	return loggedIn, s.checkAccess(r, true, loggedIn)
}

// connectionKey is the key of a request's net.Conn in its context.
type connectionKey struct{}

// WithConnection is the http.Server.ConnContext for the handlers that GuardAdmin and GuardClients return. The
// context ends when conn is evicted, which package http does not notice if the client has sent more than a request.
func WithConnection(ctx context.Context, conn net.Conn) context.Context {
	ctx, cancel := context.WithCancel(ctx)
	tcp.AfterClose(conn, cancel)
	return context.WithValue(ctx, connectionKey{}, conn)
}

// protectConnection keeps unauthenticated clients from displacing the connection of r, which is silent while it waits
// for a write or downloads a backup.
func protectConnection(r *http.Request) {
	if conn, ok := r.Context().Value(connectionKey{}).(net.Conn); ok {
		tcp.Protect(conn)
	}
}

// authorizedKey marks the context of a request that has passed the access check.
type authorizedKey struct{}

// IsAuthorized reports whether a request to the server's admin HTTP API has passed the checks of
// its login and its Host header. The handler of a path that needs no login uses it to decide how
// much to show.
func IsAuthorized(r *http.Request) bool { return r.Context().Value(authorizedKey{}) != nil }

// serveAudited passes an admin request to the handler next, and records the outcome in the server's
// log and the audit log, under the given user's name. If rejection is not nil, it responds with
// that error instead of calling the handler.
func (s *Service) serveAudited(w http.ResponseWriter, r *http.Request, next http.Handler, access Access, user string, rejection *adminapi.Error) {
	user, operation := user[:min(len(user), maxAuditTextBytes)], operationOf(r)
	audit := func(result string) {
		if access.Audit != nil {
			host, _, _ := net.SplitHostPort(r.RemoteAddr)
			access.Audit(user, host, operation, result)
		}
	}
	if rejection != nil {
		s.refusals.Log("operation", operation, "address", r.RemoteAddr, "user", user, "reason", rejection.Message)
		if IsAuthorized(r) { // The operation is disabled.
			audit("failure")
		} else {
			audit("refused")
		}
		s.writeError(w, rejection)
		return
	}
	audit("invoked") // The request may take effect even if this process dies before it is answered.
	recorder := &statusRecorder{ResponseWriter: w, status: http.StatusOK}
	next.ServeHTTP(recorder, r)
	s.config.Log.Info("an admin request was answered", "operation", operation, "address", r.RemoteAddr, "user", user, "status", recorder.status)
	if recorder.status < http.StatusBadRequest {
		audit("success")
	} else {
		audit("failure")
	}
}

// maxAuditTextBytes bounds the length of a user name or path that a caller can put into the logs.
const maxAuditTextBytes = 128

// operationOf returns the name under which the audit log records an admin request.
func operationOf(r *http.Request) string {
	switch path := r.URL.Path; {
	case path == "/members":
		return OperationMembers
	case path == "/backup" && (r.Method == http.MethodPut || r.Method == http.MethodPost), path == "/commands/restore", path == "/commands/rest":
		return OperationRestore
	case path == "/backup", path == "/commands/snapshot", path == "/commands/snap":
		return OperationBackup
	}
	text := r.Method + " " + r.URL.Path
	return text[:min(len(text), maxAuditTextBytes)]
}

// statusRecorder remembers the status code of a response.
type statusRecorder struct {
	http.ResponseWriter
	status int
}

// WriteHeader implements http.ResponseWriter.
func (s *statusRecorder) WriteHeader(status int) {
	s.status = status
	s.ResponseWriter.WriteHeader(status)
}

// Unwrap lets an http.ResponseController set deadlines.
func (s *statusRecorder) Unwrap() http.ResponseWriter { return s.ResponseWriter }

// checkAccess returns the reason why an HTTP request is refused, or nil. A request with a valid
// login is accepted whatever its Host header says, because a web page that attacks by DNS rebinding
// does not know the login.
func (s *Service) checkAccess(r *http.Request, needsLogin, loggedIn bool) *adminapi.Error {
	// A browser sends no Origin for an image or a link, but it does add a login that it remembers.
	site := r.Header.Get("Sec-Fetch-Site")
	switch origin := r.Header.Get("Origin"); {
	case origin != "" && !sameHost(origin, r.Host), site == "cross-site", site == "same-site":
		return adminapi.NewError(adminapi.Forbidden, "requests from web pages of other sites are rejected", "")
	case loggedIn:
	case needsLogin:
		return adminapi.NewError(adminapi.Unauthorized, "the login is missing or wrong", "use curl --user NAME, or set "+adminapi.LoginVariable+" for quorumlab cluster")
	case !s.isOwnHost(r.Host):
		return adminapi.NewError(adminapi.Forbidden, "requests for this host name are rejected", "use the node's address, or add the name to http: {hosts: [NAME]}")
	}
	return nil
}

// isOwnHost reports whether the Host header of a request is an IP address, which DNS rebinding cannot
// redirect, or localhost, or one of Config.Hosts.
func (s *Service) isOwnHost(host string) bool {
	name := (&url.URL{Host: host}).Hostname()
	_, err := netip.ParseAddr(name)
	return err == nil || strings.EqualFold(name, "localhost") || slices.ContainsFunc(s.config.Hosts, func(own string) bool { return strings.EqualFold(own, name) })
}

// sameHost reports whether the URL in an Origin header has the given host and port.
func sameHost(origin, host string) bool {
	from, err := url.Parse(origin)
	return err == nil && strings.EqualFold(from.Host, host)
}

// loginOf returns the NAME:PASSWORD of a request, or "". It accepts HTTP Basic, and the header
// "Authorization: digest NAME:PASSWORD" of ZooKeeper's admin server.
func loginOf(r *http.Request) string {
	if name, password, ok := r.BasicAuth(); ok {
		return name + ":" + password
	}
	if scheme, login, _ := strings.Cut(r.Header.Get("Authorization"), " "); strings.EqualFold(scheme, "digest") {
		return login
	}
	return ""
}

// isOwnLogin reports whether the given NAME:PASSWORD is the login in the node's configuration.
func (s *Service) isOwnLogin(login string) bool {
	return isSameLogin(login, s.config.Login) && s.config.Login != ""
}

// isSameLogin compares two logins in constant time.
func isSameLogin(a, b string) bool {
	one, other := sha256.Sum256([]byte(a)), sha256.Sum256([]byte(b))
	return subtle.ConstantTimeCompare(one[:], other[:]) == 1
}
