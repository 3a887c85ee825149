// Package jq filters and projects records with jq expressions, for chronik-server read and the console.
//
// gojq evaluates the expressions. It can be interrupted between two instructions, but has no limit on memory,
// and one instruction may allocate gigabytes or run for hours. Console users send expressions to a node, so
// this package adds a budget for each record:
//
//	program.go    compiles the expressions and evaluates them for a record
//	columns.go    splits a list of columns and names them
//	input.go      turns a record into the input and the variables
//	rewrite.go    makes an expression call only the functions of library.go, also for its operators
//	library.go    the available functions, each of which pays before it runs
//	operands.go   lets the operators take strings for the numbers and times that they spell
//	costs.go      estimates what a call may cost; patterns.go does so for regular expressions
//	meter.go      keeps the budget, and charges each instruction
//
// The budget is in bytes, and nothing is refunded, so it bounds the memory that an evaluation can hold. It
// also bounds the time of each instruction, since work is charged too, at up to about 10 ns for a byte. A
// clock bounds the sum of the instructions that take long without holding memory.
//
// A child process with resource limits would need no estimates, but a node that is embedded in another
// program has no executable to start.
//
// Expressions cannot reach the environment, files, modules or other records, and cannot assign. This package
// is not part of the supported API.
package jq
