// Package activity remembers what consumers do on one node: the last fetch of each open connection in each
// partition, and the requests that ACLs have denied or quotas have delayed. It answers the queries of package
// internal/evidence.
//
// A fetch of a partition that the connection has read before costs one map lookup and a few atomic stores,
// with no lock and no allocation. Only a denied or delayed request takes a lock.
//
//	what                                bound              at the bound
//	pairs of connection and partition   maxCursors         further ones are not kept, and reports say so
//	a pair that is not fetched          retention          it is dropped when the connection adds another
//	denials, and delays                 2 × maxIncidents   the older half is dropped
//
// The package checks no permissions and has no clock. Imported by actors/request and its handlers,
// actors/frontend/conn and actors/broker.
//
// This package is not part of the supported API.
package activity
