package nodeapi

import (
	"crypto/tls"
	"net"
	"strings"
	"syscall"
	"testing"
)

func TestAConnectionThatEndsBeforeItsAlertIsReadNamesTheCertificate(t *testing.T) {
	client := &Client{id: 1, tls: new(tls.Config)}
	for cause, want := range map[error]bool{
		net.ErrClosed: true, syscall.EPIPE: true, syscall.ECONNRESET: true, syscall.ECONNREFUSED: false,
	} {
		got := client.explainTransportError(&net.OpError{Op: "write", Err: cause})
		if strings.Contains(got.Error(), "refuses the certificate") != want {
			t.Errorf("%v: got %v", cause, got)
		}
	}
}
