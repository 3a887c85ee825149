package erasure

import (
	"os"
	"testing"

	"github.com/chronik-go/chronik/tests/harness/longsuite"
)

func TestMain(m *testing.M) { os.Exit(longsuite.Main(m.Run)) }
