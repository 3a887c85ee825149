// Package bundle implements "debug bundle", which collects diagnostics for a bug report into one archive.
//
// One node relays requests to its peers, so one node's configuration is enough. The archive contains no
// records. Secret settings are omitted, and their values are redacted from the other files before the
// archive is written. A part that cannot be collected is listed in the archive and does not stop the
// others, because bundles are often taken from a failing cluster.
//
// This package is not part of the supported API.
package bundle
