// Package datetime parses dates and times in the spellings of people, databases and spreadsheets, and refuses
// those with more than one meaning. It reads no clock. Any package may import it.
//
// This package is not part of the supported API.
package datetime
