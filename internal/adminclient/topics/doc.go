// Package topics has the admin operations that list, describe, create, alter, trim and delete topics on any
// Kafka cluster. A value that the user is not authorized to see, or that a broker does not report, is shown
// as unknown and not as zero. The command line and the console import the package.
//
// This package is not part of the supported API.
package topics
