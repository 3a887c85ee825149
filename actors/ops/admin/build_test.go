package admin

import (
	"runtime/debug"
	"testing"
)

func TestABuildWithoutATagPrecedesTheNextRelease(t *testing.T) {
	const commit = "20261224082121-aae36c938069+dirty"
	for version, want := range map[string]string{
		"v1.2.3":             "v1.2.3",
		"(devel)":            nextRelease + "-dev",
		"v0.0.0-" + commit:   nextRelease + "-" + commit,
		"v0.3.1-0." + commit: nextRelease + "-" + commit,
	} {
		if got := versionOf(debug.Module{Path: module, Version: version}); got != want {
			t.Errorf("%s: got %s, want %s", version, got, want)
		}
		if got := versionOf(debug.Module{Path: "example.com/shop", Version: version}); got != version {
			t.Errorf("%s of another program: got %s", version, got)
		}
	}
}
