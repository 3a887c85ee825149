// Package records has the admin operation that produces records, and the JSON and CSV formats in which
// records are printed and accepted. input.go splits the input into lines, json_input.go and csv_input.go turn
// them into records, and producer.go sends those and counts the acknowledgements. The command line and the
// console import the package.
//
// This package is not part of the supported API.
package records
