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
)

// A listener that needs no login trusts anyone who reaches it. That must not include a web page open
// in such a person's browser: its script may send requests to any address, and through a name that
// the page's owner points at the node (DNS rebinding) it could even read the answers.

// Guard passes on requests that do not come from a web page and that carry the login, if there is one.
// It is for the clients' address; the admin address uses GuardAdmin.
func (d *Door) Guard(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if fault := d.checkAccess(r, d.config.Login != "", d.isOwnLogin(loginOf(r))); fault != nil {
			d.refuse(w, fault)
			return
		}
		next.ServeHTTP(w, r)
	})
}

// AdminAccess says who may do what at the admin address.
type AdminAccess struct {
	// NeedsLogin says that all but health and metrics need a login even if Config.Login is not set.
	// It must be true unless the listener is on loopback.
	NeedsLogin bool
	// IsAdministrator, if not nil, reports whether a login (NAME:PASSWORD) other than Config.Login is valid.
	IsAdministrator func(login string) bool
	// IsPublic, if not nil, reports whether a further path only shows health or metrics.
	IsPublic func(path string) bool
	// Disabled maps an operation (OperationMembers, OperationBackup or OperationRestore) that is
	// refused to a hint on how to enable it.
	Disabled map[string]string
	// LoginHint tells an operator how to configure a login, and HostHint how to add a host name.
	LoginHint, HostHint string
	// Audit, if not nil, records a request in the audit log. The result is invoked, success or failure.
	Audit func(user, address, operation, result string)
}

// The operations that AdminAccess can disable, by their names in the audit log.
const (
	OperationMembers = "reconfig"
	OperationBackup  = "backup"
	OperationRestore = "restore"
)

// GuardAdmin protects the handlers of the admin address. Health and metrics are answered under any
// host name and without a login. Every other path, including those added later, is subject to
// access and is audited.
func (d *Door) GuardAdmin(next http.Handler, access AdminAccess) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		login, path := loginOf(r), r.URL.Path
		loggedIn := d.isOwnLogin(login) || login != "" && access.IsAdministrator != nil && access.IsAdministrator(login)
		fault := d.checkAccess(r, access.NeedsLogin || d.config.Login != "", loggedIn)
		if fault == nil {
			r = r.WithContext(context.WithValue(r.Context(), authorizedKey{}, true))
		}
		public := path == "/healthz" || path == "/readyz" || path == "/metrics" || access.IsPublic != nil && access.IsPublic(path)
		if public || path == "/v1/status" && (fault == nil || d.config.Login == "") {
			next.ServeHTTP(w, r)
			return
		}
		operation := operationOf(r)
		switch hint, disabled := access.Disabled[operation]; {
		case fault == nil && disabled:
			fault = &Fault{Kind: "forbidden", Done: "no", Message: "the configuration disables the operation " + operation, Hint: hint}
		case fault != nil && fault.Kind == "unauthorized" && access.LoginHint != "":
			fault.Hint += "; " + access.LoginHint
		case fault != nil && fault.Kind == "forbidden" && !d.named(r.Host):
			fault.Hint = access.HostHint
		}
		user, _, hasPassword := strings.Cut(login, ":")
		// A text without a colon may be a password. A caller who needs no login must not be able to
		// act under somebody else's name.
		if !hasPassword || fault == nil && !loggedIn {
			user = ""
		}
		d.serveAudited(w, r, next, access, user, fault)
	})
}

// authorizedKey marks the context of a request that has passed the access check.
type authorizedKey struct{}

// IsAuthorized reports whether GuardAdmin would let a request see data. A handler of a public path
// uses it to decide how much to show.
func IsAuthorized(r *http.Request) bool { return r.Context().Value(authorizedKey{}) != nil }

// serveAudited refuses a request with a fault, or serves it if that is nil, and records the outcome.
func (d *Door) serveAudited(w http.ResponseWriter, r *http.Request, next http.Handler, access AdminAccess, user string, fault *Fault) {
	user, operation := user[:min(len(user), auditTextMax)], operationOf(r)
	audit := func(result string) {
		if access.Audit != nil {
			host, _, _ := net.SplitHostPort(r.RemoteAddr)
			access.Audit(user, host, operation, result)
		}
	}
	log := d.config.Log.With("operation", operation, "address", r.RemoteAddr, "user", user)
	if fault != nil {
		log.Warn("an admin request was refused", "reason", fault.Message)
		audit("failure")
		d.refuse(w, fault)
		return
	}
	audit("invoked") // The request may take effect even if this process dies before it is answered.
	recorder := &statusRecorder{ResponseWriter: w, status: http.StatusOK}
	next.ServeHTTP(recorder, r)
	log.Info("an admin request was answered", "status", recorder.status)
	if recorder.status < http.StatusBadRequest {
		audit("success")
	} else {
		audit("failure")
	}
}

// auditTextMax bounds the bytes of a text that a caller can put into the logs.
const auditTextMax = 128

// operationOf returns the name of a request in the audit log.
func operationOf(r *http.Request) string {
	switch path := r.URL.Path; {
	case path == "/members":
		return OperationMembers
	case path == "/backup" && r.Method == http.MethodPut:
		return OperationRestore
	case path == "/backup":
		return OperationBackup
	}
	text := r.Method + " " + r.URL.Path
	return text[:min(len(text), auditTextMax)]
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

// checkAccess returns why a request is refused, or nil. A valid login is accepted under any host
// name, because a page that rebinds its name to the node does not know the login.
func (d *Door) checkAccess(r *http.Request, needsLogin, loggedIn bool) *Fault {
	switch origin := r.Header.Get("Origin"); {
	case origin != "" && !sameHost(origin, r.Host):
		return &Fault{Kind: "forbidden", Done: "no", Message: "requests from web pages of other sites are rejected"}
	case loggedIn:
	case needsLogin:
		return &Fault{Kind: "unauthorized", Done: "no", Message: "the login is missing or wrong", Hint: "use curl --user NAME:PASSWORD, or set " + LoginVariable + " for quorumlab cluster"}
	case !d.named(r.Host):
		return &Fault{Kind: "forbidden", Done: "no", Message: "requests for this host name are rejected", Hint: "use the node's address, or add the name to http: {hosts: [NAME]}"}
	}
	return nil
}

func (d *Door) refuse(w http.ResponseWriter, fault *Fault) {
	if fault.Kind == "unauthorized" {
		w.Header().Set("WWW-Authenticate", `Basic realm="quorumlab"`)
	}
	d.write(w, statuses[fault.Kind], fault)
}

// named reports whether a request is for this node: by an address, which nobody can point elsewhere,
// or by a name that it has.
func (d *Door) named(host string) bool {
	name := (&url.URL{Host: host}).Hostname()
	_, err := netip.ParseAddr(name)
	return err == nil || strings.EqualFold(name, "localhost") || slices.ContainsFunc(d.config.Hosts, func(own string) bool { return strings.EqualFold(own, name) })
}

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

// isOwnLogin reports whether a login is Config.Login. Its timing reveals nothing about that.
func (d *Door) isOwnLogin(login string) bool {
	given, want := sha256.Sum256([]byte(login)), sha256.Sum256([]byte(d.config.Login))
	return subtle.ConstantTimeCompare(given[:], want[:]) == 1 && d.config.Login != ""
}
