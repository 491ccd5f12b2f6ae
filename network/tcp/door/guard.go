package door

import (
	"crypto/sha256"
	"crypto/subtle"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"strings"
)

// A node trusts anyone who reaches it. That must not include a web page open in such a
// person's browser: its script may send requests to any address, and through a name that
// the page's owner points at the node (DNS rebinding) it could even read the answers.

// Guard passes on requests that do not come from a web page and that carry the login, if there is one.
func (d *Door) Guard(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fault := &Fault{Kind: "forbidden", Done: "no"}
		probe := r.URL.Path == "/healthz" || r.URL.Path == "/readyz" // which tell nothing else
		switch origin := r.Header.Get("Origin"); {
		case !d.named(r.Host):
			fault.Message, fault.Hint = "this node does not know itself as "+r.Host, "use its address, or name it in the configuration: http: {hosts: [NAME]}"
		case origin != "" && !sameHost(origin, r.Host):
			fault.Message = "a web page of " + origin + " asks, which has no business here"
		case !probe && !d.admits(r):
			w.Header().Set("WWW-Authenticate", `Basic realm="quorumlab"`)
			fault.Kind, fault.Message, fault.Hint = "unauthorized", "the login is missing or wrong", "curl --user NAME:PASSWORD"
		default:
			next.ServeHTTP(w, r)
			return
		}
		d.write(w, statuses[fault.Kind], fault)
	})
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

// admits reports whether a request has the login. Its timing reveals nothing about the login.
func (d *Door) admits(r *http.Request) bool {
	if d.config.Login == "" {
		return true
	}
	name, password, _ := r.BasicAuth()
	given, want := sha256.Sum256([]byte(name+":"+password)), sha256.Sum256([]byte(d.config.Login))
	return subtle.ConstantTimeCompare(given[:], want[:]) == 1
}
