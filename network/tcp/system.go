package tcp

import "net"

// Through these, the nodes and the commands that operate them open sockets and read the machine's clock. A test replaces
// them before it starts anything, to run all of that in virtual time.
var (
	Dial         = new(net.Dialer).DialContext
	Listen       = net.Listen
	MachineClock = BootTime
)
