package hostile

import (
	"fmt"
	"os"
	"testing"

	"github.com/chronik-go/chronik/tests/harness/longsuite"
)

// hordeOf, in the environment, makes this program the process of the attackers. Its value is the broker's address.
const hordeOf = "CHRONIK_HORDE_OF"

func TestMain(m *testing.M) {
	address := os.Getenv(hordeOf)
	if address == "" {
		os.Exit(longsuite.Main(m.Run))
	}
	if err := runAttackProcess(address, os.Stdin, os.Stdout); err != nil {
		fmt.Fprintln(os.Stderr, "horde:", err)
		os.Exit(1)
	}
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// scaled returns a count, or a tenth of it with -short.
func scaled(count int) int {
	if testing.Short() {
		return count / 10
	}
	return count
}
