package admin_test

import (
	"cmp"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"quorumlab/network/server/internal/admin"
	"quorumlab/network/tcp"
)

func TestAdminRequestsAreGuardedAndAudited(t *testing.T) {
	for _, test := range []struct {
		ownLogin, line, host, login string
		// site is the header Sec-Fetch-Site.
		site       string
		needsLogin bool
		status     int
		// events lists the audit records and the call of the handler, in order.
		events string
	}{
		{line: "GET /backup", login: "forged:x", status: 200, events: "/backup/invoked authorized /backup/success"},
		{line: "GET /backup", host: "NODE1:80", status: 200, events: "/backup/invoked authorized /backup/success"},
		{line: "GET /backup", host: "evil", status: 403, events: "/backup/refused"},
		{line: "GET /backup", site: "cross-site", login: "root:x", status: 403, events: "root/backup/refused"},
		{line: "PUT /members", status: 400, events: "/reconfig/invoked authorized /reconfig/failure"},
		{line: "PUT /backup", login: "root:x", status: 403, events: "root/restore/failure"},
		{needsLogin: true, line: "PUT /backup", status: 401, events: "/restore/refused"},
		{needsLogin: true, line: "HEAD /backup", login: "password", status: 401, events: "/backup/refused"},
		{needsLogin: true, line: "GET /debug/pprof/", login: "root:y", status: 401, events: "root/GET /debug/pprof//refused"},
		{needsLogin: true, line: "GET /backup", host: "other", login: "root:x", status: 200, events: "root/backup/invoked authorized root/backup/success"},
		{needsLogin: true, line: "GET /backup", login: strings.Repeat("u", 200) + ":", status: 401, events: strings.Repeat("u", 128) + "/backup/refused"},
		{needsLogin: true, line: "GET /v1/status", status: 200, events: "anonymous"},
		{ownLogin: "ops:x", line: "GET /v1/status", status: 401, events: "/GET /v1/status/refused"},
		{ownLogin: "ops:x", line: "GET /v1/status", login: "ops:x", status: 200, events: "authorized"},
		{ownLogin: "ops:x", line: "GET /healthz", host: "other", status: 200, events: "anonymous"},
		{ownLogin: "ops:x", line: "GET /readyz", status: 200, events: "anonymous"},
		{ownLogin: "ops:x", line: "GET /metrics", status: 200, events: "anonymous"},
		{ownLogin: "ops:x", line: "GET /public", status: 200, events: "anonymous"},
		{ownLogin: "ops:x", line: "GET /public", login: "ops:guess", status: 200, events: "anonymous"},
	} {
		var events []string
		handler := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if admin.IsAuthorized(r) {
				events = append(events, "authorized")
			} else {
				events = append(events, "anonymous")
			}
			if r.URL.Path == "/members" {
				w.WriteHeader(http.StatusBadRequest)
			}
		})
		method, path, _ := strings.Cut(test.line, " ")
		w, r := httptest.NewRecorder(), httptest.NewRequest(method, "http://"+cmp.Or(test.host, "localhost")+path, nil)
		r.Header.Set("Authorization", "Digest "+test.login)
		r.Header.Set("Sec-Fetch-Site", test.site)
		admin.New(admin.Config{Login: test.ownLogin, Hosts: []string{"node1"}}).GuardAdmin(handler, admin.Access{
			NeedsLogin: test.needsLogin, Disabled: map[string]string{admin.OperationRestore: ""},
			IsAdministrator: func(login string) bool { return login == "root:x" },
			IsPublic:        func(path string) bool { return path == "/public" },
			Audit:           func(user, _, operation, result string) { events = append(events, user+"/"+operation+"/"+result) },
		}).ServeHTTP(w, r)
		asksForLogin := w.Header().Get("WWW-Authenticate") != ""
		if w.Code != test.status || strings.Join(events, " ") != test.events || asksForLogin != (w.Code == 401) {
			t.Errorf("%+v: got %d and %q", test, w.Code, events)
		}
	}
}

func TestFailedLoginsAreLogged(t *testing.T) {
	var log strings.Builder
	s := admin.New(admin.Config{Login: "ops:x", Log: slog.New(slog.NewTextHandler(&log, nil))})
	for name, guard := range map[string]http.Handler{
		"the client port":  s.GuardClients(http.NotFoundHandler()),
		"the health check": s.GuardAdmin(http.NotFoundHandler(), admin.Access{}),
		"a public command": s.GuardAdmin(http.NotFoundHandler(), admin.Access{IsPublic: func(string) bool { return true }}),
	} {
		log.Reset()
		request := httptest.NewRequest("GET", "/healthz", nil)
		if name != "the health check" {
			request = httptest.NewRequest("POST", "/v1/command", nil)
		}
		request.SetBasicAuth("ops", "guess")
		guard.ServeHTTP(httptest.NewRecorder(), request)
		if !strings.Contains(log.String(), "address="+request.RemoteAddr) {
			t.Errorf("at %s, the log is %q", name, log.String())
		}
	}
}

// pipeListener accepts connections whose other ends discard what they get.
type pipeListener struct{ net.Listener }

func (pipeListener) Accept() (net.Conn, error) {
	near, far := net.Pipe()
	go io.Copy(io.Discard, far)
	return near, nil
}

func TestUnauthenticatedClientsDisplaceNobodyWhoHasLoggedIn(t *testing.T) {
	s := admin.New(admin.Config{Login: "ops:x"})
	for port, guard := range map[string]http.Handler{
		"admin":  s.GuardAdmin(http.NotFoundHandler(), admin.Access{}),
		"client": s.GuardClients(http.NotFoundHandler()),
	} {
		listener := tcp.LimitListener(pipeListener{}, 2)
		conn, _ := listener.Accept()
		defer conn.Close()
		request := httptest.NewRequestWithContext(admin.WithConnection(t.Context(), conn), "GET", "/", nil)
		request.SetBasicAuth("ops", "x")
		guard.ServeHTTP(httptest.NewRecorder(), request)
		for range 3 {
			caller, _ := listener.Accept()
			defer caller.Close()
		}
		if _, err := io.WriteString(conn, "response"); err != nil {
			t.Errorf("at the %s port: %v", port, err)
		}
	}
}
