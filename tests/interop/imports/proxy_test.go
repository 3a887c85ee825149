package imports

import (
	"io"
	"net"
	"sync"
	"sync/atomic"
	"testing"
)

// proxy forwards connections to a node until their clients have sent a number of bytes, all together. From then on it
// forwards nothing more to the node, and leaves the connections open.
type proxy struct {
	listener  net.Listener
	left      atomic.Int64
	exhausted chan struct{} // closed when no bytes are left
	closed    chan struct{}
	exhaust   func()
	close     func()
}

// listen returns a proxy for so many bytes, which accepts connections once serve is called.
func listen(t *testing.T, bytes int64) *proxy {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	p := &proxy{listener: listener, exhausted: make(chan struct{}), closed: make(chan struct{})}
	p.left.Store(bytes)
	p.exhaust = sync.OnceFunc(func() { close(p.exhausted) })
	p.close = sync.OnceFunc(func() {
		close(p.closed)
		_ = listener.Close() // Nothing is lost if that fails.
	})
	t.Cleanup(p.close)
	return p
}

func (p *proxy) address() string { return p.listener.Addr().String() }

// serve forwards connections to the target until the proxy is closed.
func (p *proxy) serve(target string) {
	for {
		client, err := p.listener.Accept()
		if err != nil {
			return
		}
		go p.forward(client, target)
	}
}

// forward ends at the first error of either side. The client sees a closed connection then, and reports it.
func (p *proxy) forward(client net.Conn, target string) {
	defer client.Close()
	server, err := net.Dial("tcp", target)
	if err != nil {
		return
	}
	defer server.Close()
	go func() { _, _ = io.Copy(client, server) }()
	for buffer := make([]byte, 32<<10); ; {
		n, err := client.Read(buffer)
		if err != nil {
			return
		}
		if p.left.Add(-int64(n)) < 0 {
			p.exhaust()
			<-p.closed
			return
		}
		if _, err := server.Write(buffer[:n]); err != nil {
			return
		}
	}
}
