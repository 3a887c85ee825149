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
	linktest.Golden(t, versionMethod, 1, 7, "v\x00\x00\x00\x00\x00\x00\x00\x07", struct{}{}, "")
}

// Older releases decode every call of the service as a forwarded change.
func TestAVersionCallIsNoForwardedChange(t *testing.T) {
	body, _ := versionMethod.Request.Encode(7) // It cannot fail.
	if _, err := forwardMethod.Request.Decode(body); err == nil {
		t.Error("got a forwarded change, want an error")
	}
}
