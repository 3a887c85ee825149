// Package downgrade computes the oldest release to which a cluster can go back, with the reasons.
//
// releases.go lists what each release reads, and rules.go what a cluster can store beyond that. What
// storage sort converts, such as the shared log and segments with holes, is no obstacle. A node that has not
// reported is assumed to have the newest data that it can have.
//
// A change of a stored format needs a rule. The tests compare the version constants of the source and the
// fields of the metadata with testdata/formats.txt, and fail until the new ones are accounted for.
//
// The package is pure. The metadata machine, the broker, the admin API and the commands import it.
//
// This package is not part of the supported API.
package downgrade
