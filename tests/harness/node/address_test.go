package node

import (
	"net"
	"testing"
)

func TestAReservedAddressIsFreeForItsServerOnly(t *testing.T) {
	address, err := FreeAddress()
	if err != nil {
		t.Fatal(err)
	}
	if err := reserve(address); err == nil {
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
