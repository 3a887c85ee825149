// Package cuts has the states to which a standby can go back: the newest consistent cut of its source, and
// the offsets of the groups at the beginning of a drill.
//
// A cut is that of a backup (actors/ops/backup/jobs/cut.go). The source takes one when its standby asks. The
// standby stores it in its metadata once it has all records below it, in the place of the one before. The
// value is the version "1", or "2" if it has finished ranges of share groups, and then JSON that is
// compressed with DEFLATE and encoded in Base64.
//
// The package is pure. It is imported by the packages of actors/ops/mirror, and by the handler of
// DescribeCluster. This package is not part of the supported API.
package cuts
