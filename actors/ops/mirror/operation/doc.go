// Package operation carries out one request of package api. All changes end in the metadata, from where the
// other actors take them, so a request may be interrupted and repeated.
//
//	actor     operation-<n>
//	parent    mirrors
//	children  none
//	owns      one request; its connections to the source
//	on panic  stopped; the caller gets an error
//	loses     the steps that it has not taken yet: the caller repeats the request
//	mailbox   one by one
//	blocks    for the offer of a truncation, while compaction records its progress
//	receives  kafkaclient.Continuation
//	sends     metadata.Submit, metadata.AwaitPeers, interbroker.Ask, link.Call; the response to Options.Respond
//
// A call of link.ServiceMirrors is a Call as JSON, and is answered with an Answer as JSON.
//
// The package is imported by actors/ops/mirror. This package is not part of the supported API.
package operation
