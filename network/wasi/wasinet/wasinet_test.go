package wasinet_test

import (
	"errors"
	"net"
	"strings"
	"testing"
	"time"

	"quorumlab/network/wasi/wasinet"
)

func TestErrorOutsideTheSimulatorSaysWhatIsMissing(t *testing.T) {
	_, listenErr := wasinet.Listen(":2888")
	_, dialErr := wasinet.DialTimeout("n1:2888", time.Minute)
	for op, err := range map[string]error{"listen": listenErr, "dial": dialErr} {
		if failure, ok := errors.AsType[*net.OpError](err); !ok || failure.Op != op || !strings.Contains(err.Error(), "streams: true") {
			t.Errorf("%s: %v", op, err)
		}
	}
}
