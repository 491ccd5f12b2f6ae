package clustercmd

import (
	"context"
	"errors"
	"net"
	"net/http"
	"strings"
	"time"

	"github.com/go-zookeeper/zk"

	"quorumlab/network/server/admin"
	"quorumlab/protocols"
	"quorumlab/protocols/kv"
)

// withGateway adds the HTTP gateway for keys to the admin API of a ZooKeeper server, whose client
// port speaks only ZooKeeper's protocol. Each request to the gateway is a short ZooKeeper session,
// with the permissions of its login.
func withGateway(admin, gateway http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		// A ServeMux would redirect the invalid key a//b to a/b.
		if strings.HasPrefix(r.URL.Path, "/v1/kv/") || r.URL.Path == "/v1/command" {
			gateway.ServeHTTP(w, r)
			return
		}
		admin.ServeHTTP(w, r)
	})
}

// execute executes a gateway command on znodes.
func (s *server) execute(ctx context.Context, login string, c kv.Command) (result kv.Result, err error) {
	if c.Key, err = keyOf(c.Key); err != nil {
		return result, err
	}
	z, err := openZnodes(ctx, []string{"127.0.0.1:1"}, time.Minute, func(string, string, time.Duration) (net.Conn, error) { return s.port.Dial() })
	if err != nil {
		return result, &admin.Fault{Kind: protocols.NoQuorum, Done: "no", Message: "the node has no leader, or no quorum"}
	}
	defer z.close()
	if login != "" {
		if err := z.AddAuth("digest", []byte(login)); err != nil {
			return result, err
		}
	}
	got, err := z.Do(ctx, c)
	_, unknown := errors.AsType[*admin.UnknownError](err)
	switch {
	case unknown, errors.Is(err, context.DeadlineExceeded):
		return result, &admin.Fault{Kind: "timeout", Done: "unknown", Message: err.Error(), Hint: "read the key"}
	case errors.Is(err, zk.ErrNoAuth):
		return result, &admin.Fault{Kind: "forbidden", Done: "no", Message: "the znode's access rules forbid it", Hint: "curl --user NAME:PASSWORD"}
	case err != nil:
		return result, err
	}
	return got.(kv.Result), nil
}
