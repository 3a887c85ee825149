package localcluster

import (
	"net"
	"net/netip"
	"testing"
)

func TestAReservedAddressIsFreeForItsServerOnly(t *testing.T) {
	var ports, others Ports
	defer ports.Release()
	var address string
	if err := ports.Take(&address); err != nil {
		t.Fatal(err)
	}
	if _, err := others.Reserve(int(netip.MustParseAddrPort(address).Port())); err == nil {
		t.Errorf("%s was reserved a second time while no server listened on it", address)
	}
	listener, err := net.Listen("tcp", address)
	if err != nil {
		t.Fatalf("the server cannot listen on its address: %v", err)
	}
	if err := listener.Close(); err != nil {
		t.Fatal(err)
	}
}
