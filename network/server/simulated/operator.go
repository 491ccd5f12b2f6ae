package main

import (
	"bytes"
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"os"
	"slices"
	"time"

	"quorumlab/network/server/adminapi"
	"quorumlab/network/server/simulated/realserver"
	"quorumlab/network/wasi/wasinet"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
)

// adminLogin is the name and password of the HTTP ports.
const adminLogin = "operator:secret"

// operate does the jobs of an operator in turn, for ever. It repeats a job until that succeeds.
func (m *machine) operate() {
	var health *health
	locked(func() { health = m.newHealth("admin", 1) })
	get := func(path string) func() bool {
		return func() bool { return m.requestAdmin("GET "+path, "", nil) }
	}
	jobs := []func() bool{get("/readyz"), m.checkBackup, get("/v1/status"), m.compareDigests, get("/metrics"), m.checkLogin}
	if m.HasZooKeeperPort() {
		jobs = append(jobs, func() bool {
			return bytes.HasPrefix(exchange("localhost"+clientPort, "srvr"), []byte("Zookeeper version"))
		})
	}
	for turn := rand.N(len(jobs)); ; {
		time.Sleep(200*time.Millisecond + rand.N(2*time.Second))
		succeeded := jobs[turn%len(jobs)]()
		if locked(func() { health.record(succeeded) }); succeeded {
			turn++
		} else {
			fmt.Fprintf(os.Stderr, "the operator's job %d has failed\n", turn%len(jobs))
		}
	}
}

// reportAdmin reports a check of the admin port. violation is empty if the check has passed.
func (m *machine) reportAdmin(violation i18n.Message) {
	locked(func() { m.reportCheck(realserver.AdminAPI, violation) })
}

// requestAdmin sends a request, such as "GET /readyz", to the machine's own admin port, and reports
// whether it has succeeded. It decodes the answer into result, unless that is nil.
func (m *machine) requestAdmin(request, body string, result any) bool {
	status, answer := requestHTTP("localhost"+adminPort, request, adminLogin, body)
	// These are the statuses for no answer, and for the effects of faults and of other operators.
	transient := []int{0, http.StatusConflict, http.StatusGone, http.StatusTooManyRequests, http.StatusServiceUnavailable, http.StatusGatewayTimeout}
	if status != http.StatusOK && !slices.Contains(transient, status) {
		m.reportAdmin(i18n.New("realserver.admin.wrong-status", "Request", request, "Status", status))
	}
	return status == http.StatusOK && (result == nil || json.Unmarshal(answer, result) == nil)
}

// checkBackup downloads a backup, and checks that it is no older than what clients have seen. It
// reports whether the backup was complete.
func (m *machine) checkBackup() bool {
	var seen uint64
	locked(func() { seen = uint64(m.lastZxid) })
	status, backup := requestHTTP("localhost"+adminPort, "GET /backup", adminLogin, "")
	header, _, err := adminapi.ReadBackup(bytes.NewReader(backup), nil)
	if status != http.StatusOK || err != nil {
		return false
	}
	var violation i18n.Message
	if header.Revision < seen {
		violation = i18n.New("realserver.admin.stale-backup", "Revision", header.Revision, "Zxid", seen)
	}
	m.reportAdmin(violation)
	return true
}

// compareDigests appends a mark, and compares the digests of the nodes that answer. It reports
// whether the mark was appended.
func (m *machine) compareDigests() bool {
	var mark adminapi.Mark
	if !m.requestAdmin("POST /mark", "", &mark) {
		return false
	}
	var first adminapi.Digest
	var firstName string
	for _, name := range m.names {
		var digest adminapi.Digest
		status, answer := requestHTTP(name+adminPort, "GET /digest?timeout=300ms&mark="+mark.Name, adminLogin, "")
		switch {
		case status != http.StatusOK || json.Unmarshal(answer, &digest) != nil:
		case firstName == "":
			first, firstName = digest, name
		case digest != first:
			m.reportAdmin(i18n.New("realserver.admin.digests-differ", "First", firstName, "Second", name))
		}
	}
	return true
}

// checkLogin checks that a request with a wrong login is rejected. It reports whether there was an
// answer.
func (m *machine) checkLogin() bool {
	request := []string{"GET /backup", "POST /mark", "PUT /members", "PUT /leader", "POST /reload", "GET /v1/status"}[rand.N(6)]
	login := []string{"", "operator:", adminLogin[:len(adminLogin)-1], adminLogin + "s", "other:secret"}[rand.N(5)]
	status, _ := requestHTTP("localhost"+adminPort, request, login, "")
	if status != 0 && status != http.StatusUnauthorized {
		m.reportAdmin(i18n.New("realserver.admin.wrong-status", "Request", request, "Status", status))
	}
	return status != 0
}

// changeMembers changes the members and the leader at random while the run is busy.
func (m *machine) changeMembers() {
	for time.Sleep(rand.N(time.Second)); m.isBusy(); time.Sleep(rand.N(1500 * time.Millisecond)) {
		var ids []protocols.NodeID
		for _, index := range rand.Perm(len(m.names)) {
			ids = append(ids, protocols.NodeID(index+1))
		}
		if rand.N(3) == 0 {
			m.requestAdmin("PUT /leader?timeout=1s", encodeJSON(adminapi.Leader{Leader: ids[0]}), nil)
		} else {
			m.requestAdmin("PUT /members?timeout=1s", encodeJSON(adminapi.Members{Members: ids[:1+rand.N(len(ids))]}), nil)
		}
	}
}

// reload gives the server other addresses for the same peers. The server then restarts its node,
// and keeps its ports open meanwhile.
func (m *machine) reload() {
	exitOnError(os.WriteFile(configPath, m.configFile(false), 0o600))
	m.requestAdmin("POST /reload", "", nil)
}

// requestHTTP sends a request, such as "GET /readyz", and returns the status and the body of the
// answer. The status is 0 if there is no answer. login may be "".
func requestHTTP(address, request, login, body string) (status int, answer []byte) {
	header := fmt.Sprintf("%s HTTP/1.0\r\nHost: localhost\r\nContent-Length: %d\r\n", request, len(body))
	if login != "" {
		header += "Authorization: Basic " + base64.StdEncoding.EncodeToString([]byte(login)) + "\r\n"
	}
	head, answer, _ := bytes.Cut(exchange(address, header+"\r\n"+body), []byte("\r\n\r\n"))
	fmt.Sscanf(string(head), "HTTP/1.0 %d", &status) // After an error, the status stays 0.
	return status, answer
}

// exchange sends a request, and returns all that the server sends before it closes the connection.
// It returns nil if that fails, or takes more than two seconds.
func exchange(address, request string) []byte {
	deadline := time.Now().Add(2 * time.Second)
	ctx, cancel := context.WithDeadline(context.Background(), deadline)
	defer cancel()
	conn, err := wasinet.Dial(ctx, address)
	if err != nil {
		return nil
	}
	defer conn.Close()
	conn.SetDeadline(deadline)
	conn.Write([]byte(request)) // If this fails, so does the read.
	answer, err := io.ReadAll(conn)
	if err != nil {
		return nil
	}
	return answer
}
