// Package syncer copies the metadata of a mirror's source, and carries out its promotions. It runs on the
// controller.
//
//	actor     sync
//	parent    mirror-<name>
//	children  none
//	owns      its connections to the source; the outcome of the last round; what a promotion has measured;
//	          the offsets that wait for records
//	on panic  stopped; its parent builds a new one, whose first round compares everything again
//	loses     the measurements of a promotion, which waits for a quiet source and counts its budget anew
//	mailbox   one by one
//	blocks    never
//	receives  Changed, tick, kafkaclient.Continuation
//	sends     metadata.Submit, interbroker.Ask
//
// # A round
//
// Each round compares both clusters and changes what differs. It keeps no list of things to do, so a new
// controller continues any work. Changes of topics name the version that they replace, so that a deposed
// controller undoes nothing.
//
//	survey     the source's topics; its configs for new topics, and for site.PerRequest others in turn
//	access     ACLs (acls.go), and the users, roles, quotas and tenants of a Chronik source (logins.go,
//	           tenants.go). They come before the topics, so that no record can be read before its DENY is there
//	topics     new topics and partitions, configs, base terms (topics.go)
//	groups     committed offsets, capped at the end of the copy, and start offsets of share groups (groups.go),
//	           once the copies have the records from before them (held_offsets.go); their configs
//	promotion  seals and measures the source, and makes topics writable (promotion.go)
//	redirect   has a source that has handed over all topics send its clients away (redirect.go)
//	cuts       keeps the newest consistent cut that the copies have reached (cuts.go)
//	watch      reports or fences a former source that takes records (former_source.go)
//
// # Promotion
//
// A topic is promoted when two measurements in a row find that the copy has all that the source has, that no
// transaction is open there, and that the source cannot change: a Chronik source is sealed, and any other has
// been quiet for quietTime. The round between the two measurements is the last one that copies offsets. The
// source is sealed only after the checks of catch_up.go. At its deadline, or when the seal has used
// its budget, a promotion is given up, and the next round unseals the source (sealing.go).
//
// The package is imported by actors/ops/mirror/assigner and actors/ops/mirror/operation.
//
// This package is not part of the supported API.
package syncer
