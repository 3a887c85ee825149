package listener

import (
	"net"
	"testing"
)

type socketFrom struct {
	net.Conn
	host, port int
}

func (s socketFrom) RemoteAddr() net.Addr {
	return &net.TCPAddr{IP: net.IPv4(127, 0, 0, byte(s.host)), Port: s.port}
}

func TestAHostWithAllConnectionsLosesItsNewestToOthers(t *testing.T) {
	const limit = 32
	sockets := new(Sockets)
	var all []*admission
	connect := func(host int) (admitted bool, evicted net.Conn) {
		got, evicted, _ := sockets.admit(socketFrom{host: host, port: len(all)}, 1, limit)
		if got != nil {
			all = append(all, got)
			got.serve()
		}
		return got != nil, evicted
	}
	for i := range limit + 1 {
		if admitted, evicted := connect(1); admitted != (i < limit) || evicted != nil {
			t.Fatalf("connection %d: got %t, and %v was evicted", i, admitted, evicted)
		}
	}
	for i := range limit/fewPart + 1 {
		if admitted, evicted := connect(2); !admitted || evicted != all[limit-1-i].socket {
			t.Fatalf("connection %d of another host: got %t, and %v was evicted", i, admitted, evicted)
		}
	}
	if admitted, _ := connect(2); admitted {
		t.Error("a host that has more than a few has got a further connection")
	}
	for host := 3; host < limit; host++ {
		connect(host)
	}
	if kept := sockets.hosts["127.0.0.1"].served; kept != limit/2 || sockets.Open() != limit {
		t.Errorf("the first host has kept %d of %d connections, want half of %d", kept, sockets.Open(), limit)
	}
	for _, admitted := range all {
		admitted.release()
	}
	if sockets.Open() != 0 || len(sockets.hosts) > 0 {
		t.Errorf("%d connections and %d hosts are left", sockets.Open(), len(sockets.hosts))
	}
}
