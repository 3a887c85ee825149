package audit

import (
	"testing"

	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/tests/harness/linktest"
)

func TestCallsKeepTheirBytes(t *testing.T) {
	linktest.Golden(t, appendMethod, 5, [][]byte{[]byte("{}"), []byte("[]")}, "{}\n[]", link.None{}, "")
}
