// Package formats notices when the version of a stored format changes, or the metadata gets a field. Such a
// change can keep a cluster from going back one release, so testdata/formats.txt has to say what causes it.
// The package has only tests, and nothing imports it.
//
// This package is not part of the supported API.
package formats
