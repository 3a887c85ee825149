package session

import (
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
)

func TestARefusedTokenNamesNoUser(t *testing.T) {
	if err := new(target).explainConnectError(kerr.SaslAuthenticationFailed); !strings.Contains(err.Error(), "accept the token") {
		t.Errorf("got %v", err)
	}
}

// The advice to leave out TLS is only for a server that has not answered the handshake.
func TestAClosedConnectionIsExplainedByWhenItClosed(t *testing.T) {
	for _, test := range []struct {
		profile Profile
		err     error
		want    string
	}{
		{Profile{TLS: true}, fmt.Errorf("%w: %w", errNoHandshake, io.EOF), "does not speak TLS"},
		{Profile{TLS: true}, io.EOF, "after the TLS handshake: it may want a login"},
		{Profile{TLS: true, User: "ann"}, io.EOF, "after the TLS handshake: its log"},
		{Profile{}, io.EOF, "it may want TLS (--tls) or a login"},
	} {
		if err := (&target{Profile: test.profile}).explainConnectError(test.err); !strings.Contains(err.Error(), test.want) {
			t.Errorf("got %v, want %q", err, test.want)
		}
	}
}
