// Command runner runs the stages of the Makefile, records how long they take and prints the report of CI.
//
//	runner test NAME FLAGS... -- PACKAGES... [TESTS...]   run go test, and print one line for each package
//	runner stage NAME COMMAND...                          run any other command
//	runner report [-budgets FILE]                         print the time of each stage and the slowest tests
//	runner verify [TARGETS...]                            make the targets that have not passed on these files
//	runner status                                         print the state of each target of make verify
//	runner affected COMMIT                                list the packages that changes can affect
//
// FLAGS are those of go test, and -cached, without which Go's result cache is not used. If TESTS are named,
// each after its package, only tests of these names run, and each of them must pass.
//
// Each stage writes NAME.json to bin/results, and a stage of tests also keeps the events of go test -json in
// NAME.events.
//
// The results of verify are in bin/verify. For each target in targets.go, TARGET.json has the verdict and the
// hash of the inputs, TARGET.log the output, and the directory TARGET the results of its stages. The status
// also fails if a test was skipped in every stage that contained it.
//
// It imports nothing of the product, so that it is built in a second and can report that the broker does
// not compile. A library such as gotestsum would print the tests, but it knows neither stages nor CPU time.
//
// This package is not part of the supported API.
package main
