package wal

import (
	"flag"
	"sync"
	"testing"
)

// compareSums reports whether each Sum is compared with the bytes that it describes. Every test binary does
// so, which also checks the packages that compute a Sum. The server and benchmarks do not, because the
// comparison costs as much as a Sum saves.
var compareSums = sync.OnceValue(func() bool {
	benchmarks := flag.Lookup("test.bench")
	return testing.Testing() && (benchmarks == nil || benchmarks.Value.String() == "")
})
