package command

import (
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"quorumlab/network/tcp/door"
	"quorumlab/protocols"
)

// TestMembersChangeOnce: the answer to a change of the members is lost, and somebody makes another
// change before the first operator asks again. He learns that his was made, and the later one stays.
func TestMembersChangeOnce(t *testing.T) {
	t.Parallel()
	for _, protocol := range tried("zookeeper", "zab", "paxos") {
		t.Run(protocol, func(t *testing.T) {
			c := newTown(t, "--protocol", protocol)
			admin := c.status().Nodes[0].Admin
			node := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: admin})
			var lost atomic.Int32
			lossy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if r.URL.Path != "/members" {
					node.ServeHTTP(w, r)
					return
				}
				r.URL.Scheme, r.URL.Host, r.RequestURI = "http", admin, ""
				answer, err := http.DefaultClient.Do(r)
				if err != nil || answer.StatusCode != http.StatusOK {
					t.Errorf("the first change: %v, %v", answer, err)
				}
				lost.Add(1)
				c.must("cluster", "members", "1,2,3", "--dir", c.dir)
				panic(http.ErrAbortHandler)
			}))
			defer lossy.Close()

			admins := []string{strings.TrimPrefix(lossy.URL, "http://")}
			for _, other := range c.status().Nodes[1:] {
				admins = append(admins, other.Admin)
			}
			if err := door.NewClient(admins, door.ClientOptions{}).Reconfigure(t.Context(), admins, []protocols.NodeID{1, 2}); err != nil {
				t.Error(err)
			}
			if lost.Load() != 1 {
				t.Errorf("%d answers were lost", lost.Load())
			}
			if now := c.leader().Door.Members; !slices.Equal(now, []protocols.NodeID{1, 2, 3}) {
				t.Errorf("the change was made twice: the members are %v", now)
			}
			if code, _, said := c.run("cluster", "lead", "9"); code != exitUsage || !strings.Contains(said, "there is no node 9") {
				t.Errorf("a node that is not there is to lead: code %d, %s", code, said)
			}
		})
	}
}
