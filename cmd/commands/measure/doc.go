// Package measure writes to a cluster and reads back to tell how long that takes and how much of it goes:
// ping with one record at a time, bench with as many as the cluster takes. Both work in a topic of their own
// and remove it, also when they are ended before.
//
// Imported by cmd.
package measure
