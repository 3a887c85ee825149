// Package records has the admin operation that produces records, and the JSON line format that AppendLine
// prints and Write accepts. input.go splits the input into records, and producer.go sends them and counts the
// acknowledgements. The command line and the console import the package.
//
// This package is not part of the supported API.
package records
