// Package extensions has, in the packages below it, the features that only chronik-server links. Each fills a
// slot of the broker when it is imported: see internal/serveronly.
//
// This package is not part of the supported API.
package extensions
