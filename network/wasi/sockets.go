package wasi

import (
	"strings"

	"quorumlab/protocols/external/errno"
	"quorumlab/protocols/external/streams"
)

// listeningSocket is a descriptor's view of a listener.
type listeningSocket struct {
	baseResource
	*streams.Listener
}

// fileType returns typeSocket.
func (listeningSocket) fileType() byte { return typeSocket }

// CanRead reports whether a connection waits to be accepted.
func (s listeningSocket) CanRead() bool { return s.CanAccept() }

// Close frees the port.
func (s listeningSocket) Close() { s.Listener.Close() }

// connectedSocket is a descriptor's view of a connection.
type connectedSocket struct{ *streams.Conn }

// fileType returns typeSocket.
func (connectedSocket) fileType() byte { return typeSocket }

// textFile is a read-only file whose content the host has made up.
type textFile struct {
	baseResource
	content *strings.Reader
}

// Read returns the next part of the text.
func (f textFile) Read(buffer []byte) (int, errno.Code) {
	n, _ := f.content.Read(buffer) // The only error is the end of the text.
	return n, errno.Success
}

// openSocketPath opens the path with the given last element in a folder below /net.
func (p *instance) openSocketPath(folder, last string) (resource, errno.Code) {
	switch folder {
	case "/net/listen/":
		listener, code := p.machine.Streams.Listen(last)
		return listeningSocket{Listener: listener}, code
	case "/net/dial/":
		conn, code := p.machine.Streams.Dial(last)
		return connectedSocket{conn}, code
	case "/net/address/":
		switch s := p.resourceNamed(last).(type) {
		case listeningSocket:
			return textFile{content: strings.NewReader(s.Local.String() + "\n")}, errno.Success
		case connectedSocket:
			return textFile{content: strings.NewReader(s.Local.String() + " " + s.Remote.String() + "\n")}, errno.Success
		}
		return nil, errno.NotSocket
	}
	return nil, errno.NoEntry
}

// provideSockets registers the calls that only sockets have.
func provideSockets(replace replacer) {
	replace("sock_accept", onDescriptor((*instance).accept), i32, i32, i32)
	replace("sock_shutdown", onDescriptor((*instance).shutdown), i32, i32)
}

// accept implements sock_accept(fd, descriptorFlags, resultAddress).
func (p *instance) accept(d *descriptor, args []uint64) errno.Code {
	listener, is := d.resource.(listeningSocket)
	if !is {
		return errno.NotSocket
	}
	p.block(d, d.CanRead)
	conn, code := listener.Accept()
	if code != errno.Success {
		return code
	}
	return p.addDescriptor(connectedSocket{conn}, args[1], args[2])
}

// shutdown implements sock_shutdown(fd, directions). The direction of reading cannot be closed alone.
func (p *instance) shutdown(d *descriptor, args []uint64) errno.Code {
	const writing = 2
	conn, is := d.resource.(connectedSocket)
	switch {
	case !is:
		return errno.NotSocket
	case args[1]&writing == 0:
		return errno.NotSupported
	}
	conn.CloseWrite()
	return errno.Success
}
