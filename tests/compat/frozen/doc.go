// Package frozen runs the tests that each release had for the supported packages against the working tree. A
// change of behaviour thus fails here, even if today's tests were changed with it.
//
//	go test ./tests/compat/frozen -v -run .                    all releases, with a count for each suite
//	go test ./tests/compat/frozen -v -run Releases/0.3.0/kit   one suite
//	go test ./tests/compat/frozen -update                      rewrite left_out.txt
//
// The tests come from the git history, and replace today's through an overlay, so the build cache serves
// everything else. Only the import paths of packages that have moved are changed. They run with -short. Each
// test has one of these outcomes:
//
//	repeated   A later release or the working tree has the same test, helpers and data, so it runs there.
//	left out   It does not compile, or a helper of it does not. Since tests/compat/released guards the
//	           supported API, it uses internals. left_out.txt must name exactly these tests.
//	corrected  It fails, and corrected.txt has the reason. An entry that does not fail is an error.
//	skipped    It skips itself.
//	passed     Every other test has to pass.
//
// This package is not part of the supported API.
package frozen
