package server

import (
	"testing"

	"github.com/chronik-go/chronik/tests/harness/linktest"
)

func TestCallsKeepTheirBytes(t *testing.T) {
	linktest.Golden(t, lookupMethod, 16, 12, "12", []string{"a:1", "b:2"}, "a:1 b:2")
}
