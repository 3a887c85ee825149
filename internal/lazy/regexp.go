package lazy

import (
	"regexp"
	"sync"
	"testing"
)

// Regexp returns a function that compiles the pattern at its first call. A test binary compiles it at once,
// so that an invalid pattern fails every test of its package.
func Regexp(pattern string) func() *regexp.Regexp {
	compiled := sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(pattern) })
	if testing.Testing() {
		compiled()
	}
	return compiled
}
