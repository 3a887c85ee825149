// Package released checks that the programs and scripts that follow the manual of the last release still
// work. It has only tests, and nothing imports it.
//
// releases.txt maps the number of each release to its commit. testdata has the record of the last one:
//
//	file               records                                                  taken from
//	api.txt            the names that docs/use/embedding.md promises            the compiler; compared with
//	                                                                            golang.org/x/exp/apidiff
//	examples           all Go code of the manual, with its tests; they are run  the sources
//	programs           the Example functions of packages; they are run          the sources
//	flags.txt          commands, arguments, flags, short forms and defaults     the command-line parser
//	settings.txt       settings with their variables, flags and defaults        config.Settings, config show
//	tables.txt         the keys of [[peers]], [[listeners]] and [[issuers]]     their types
//	routes.txt         HTTP routes with statuses, media types and JSON keys     running nodes
//	outputs.txt        command lines with exit statuses and JSON keys           running nodes
//	metrics.txt        metrics with their types and labels                      running nodes
//	optional_keys.txt  JSON keys that appear only in some states                struct tags
//	SHA256SUMS         the checksums of all these files
//
// All that is recorded must still hold, and there may be more. A new flag may exclude released ones. The
// steps of the scenarios are the subjects of routes.txt and outputs.txt, so they may be added but not edited.
//
// When a test fails, change the product. Only a break from which users gain, and whose upgrade step is in
// CHANGELOG.md, may take its lines out of the record. The same commit updates SHA256SUMS.
//
// # Recording a release
//
// In a checkout of the release, add it to releases.txt, run this command, commit the new directory and delete
// the former one:
//
//	go test ./tests/compat/released -record NUMBER
//
// It fails, and writes no checksums, until the scenarios use every route, command and metric. To record
// another checkout, add -tree DIR -server FILE, where FILE is the chronik-server built from DIR.
//
// This package is not part of the supported API.
package released
