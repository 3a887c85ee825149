package longsuite

import (
	"flag"
	"strings"
	"testing"
)

func TestOnlyAPlainRunLeavesTheSuiteOut(t *testing.T) {
	for arguments, want := range map[string]bool{
		"-test.timeout=10m0s":               false,
		"-test.timeout=10m0s -test.count=1": false,
		"-test.timeout=10m0s -test.run=.":   true,
		"-test.timeout=10m0s -test.bench=.": true,
		"-test.timeout=10m0s -seed=7":       true,
		"-test.timeout=1h":                  true,
		"":                                  true, // Somebody has started the test binary directly.
	} {
		flags := flag.NewFlagSet("suite", flag.ContinueOnError)
		flags.Duration("test.timeout", 0, "")
		for _, name := range []string{"test.count", "test.run", "test.bench", "seed"} {
			flags.String(name, "", "")
		}
		if err := flags.Parse(strings.Fields(arguments)); err != nil {
			t.Fatal(err)
		}
		if got := requested(flags); got != want {
			t.Errorf("%q: got %t, want %t", arguments, got, want)
		}
	}
}
