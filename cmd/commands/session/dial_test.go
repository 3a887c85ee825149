package session

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
)

func TestARefusedTokenNamesNoUser(t *testing.T) {
	if err := new(target).explainConnectError(kerr.SaslAuthenticationFailed); !strings.Contains(err.Error(), "accept the token") {
		t.Errorf("got %v", err)
	}
}
