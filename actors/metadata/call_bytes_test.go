package metadata

import (
	"testing"

	"github.com/chronik-go/chronik/actors/metadata/metadatapb"
	"github.com/chronik-go/chronik/tests/harness/linktest"
)

func TestCallsKeepTheirBytes(t *testing.T) {
	linktest.Golden(t, forwardMethod, 1,
		&metadatapb.Question{Hops: 1, TimeoutMs: 5000}, "\x01\x08\x01\x10\x88\x27",
		&metadatapb.Outcome{Code: 41, NotBegun: true, Version: 7}, "\x01\x08\x29\x18\x01\x20\x07")
}
