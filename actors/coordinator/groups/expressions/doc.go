// Package expressions resolves the regex subscriptions of consumer groups (KIP-848): it finds the topics that
// each regular expression matches.
//
//	actor     expressions
//	parent    groups
//	children  none
//	owns      the expressions that groups on this node subscribe to, compiled, and what they match
//	on panic  stopped; groups builds a new one, and the groups subscribe again
//	loses     nothing: it is all in the image and in the groups
//	mailbox   one by one
//	blocks    never; a new expression takes a moment for each topic, which only further expressions wait for
//	receives  Follow, Leave, metadata.ImageChanged, tell
//	sends     Matched to the groups; metadata.Subscribe
//
// Each expression is compiled once, however many members use it. It is matched against all topics once, and
// then against each new topic. Groups get the result when they subscribe (Follow) and whenever it changes,
// but at most once per notifyInterval: a thousand topics that are created one by one cause few messages.
//
// Expressions have the syntax of RE2, like Go's, and must match the whole name. Internal topics are included,
// as in Kafka.
//
// # Bounds
//
// There are at most as many expressions as members that subscribe by one: a group drops (Leave) an expression
// that no member uses any more. Each is at most as long as a string of Kafka's protocol.
//
// The package knows nothing of members and assignments. Imported by actors/coordinator/groups and the
// packages below it.
//
// This package is not part of the supported API.
package expressions
