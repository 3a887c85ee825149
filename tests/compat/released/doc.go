// Package released checks that programs written against a released version work with every later one.
// It has only tests, and nothing imports it.
//
// releases.txt maps the number of each release to its commit. testdata has a directory for each number:
//
//	file               records                                                  taken from
//	api.txt            the supported packages of docs/use/embedding.md, and every   the compiler; compared with
//	                   type of this module that they expose                     golang.org/x/exp/apidiff
//	exposed.txt        the import paths, names and aliases of those types       the compiler
//	examples           the main packages in examples; they are compiled         the sources
//	programs           the examples, byte for byte; they are built and run      the sources
//	flags.txt          commands, arguments, flags, short forms and defaults     the command-line parser
//	settings.txt       settings with their variables, flags and defaults        config.Settings, config show
//	tables.txt         the keys of [[peers]], [[listeners]] and [[issuers]]     their types
//	routes.txt         HTTP routes with statuses, media types and JSON keys     running nodes
//	outputs.txt        command lines with exit statuses and JSON keys           running nodes
//	metrics.txt        metrics with their types and labels                      running nodes
//	optional_keys.txt  JSON keys that appear only in some states                struct tags
//	SHA256SUMS         the checksums of all these files
//
// All that a release has recorded must still hold, and there may be more. A new flag may exclude released
// ones, and baseline_test.go lists the wrong results that were corrected. Only the set of exposed types must
// not grow, unless exposed_test.go lists the addition. The oldest release, 0.1.0, has only names in most
// files, and its commands.txt has command lines that the tests of cmd/chronik-server parse.
//
// When a test fails, change the product: a record never changes. The steps of the scenarios are the subjects
// of routes.txt and outputs.txt, so steps may be added but not edited.
//
// # Recording a release
//
// In a checkout of the release, add it to releases.txt, run this command and commit the new directory:
//
//	go test ./tests/compat/released -record NUMBER
//
// It fails, and writes no checksums, until the scenarios use every route, command and metric. To record
// another checkout, add -tree DIR -server FILE, where FILE is the chronik-server built from DIR.
//
// This package is not part of the supported API.
package released
