// Package policyactor brings a node and the policy of its cluster together. It stores the node's declaration
// in the metadata, asks the other nodes for theirs while no policy is stored, keeps a node that cannot keep
// the policy from joining, and checks that the node reaches the bucket.
//
//	actor     policy
//	parent    broker
//	children  none
//	owns      the calls to other nodes; the change that is being stored; the check of the bucket
//	on panic  stopped; the broker builds a new one, which compares the declaration with the image again
//	loses     nothing: what it has heard is in the policy.View, and the node applies the policy without it
//	mailbox   one by one
//	blocks    never; a background task waits for the bucket
//	receives  metadata.ImageChanged, metadata.Submitted; link.Up, link.Returned;
//	          retry, poll, bucketChecked
//	sends     Changed to Options.Events; metadata.Subscribe, metadata.Submit; raftactor.Subscribe;
//	          group.Transfer; link.Call
//
// # Startup
//
//	admitted  A node with an empty data directory has the policy of a member and can keep it, or it has
//	          bootstrapped the cluster. Only then does it register, so a refused node changes no quorum.
//	settled   The image has caught up and has the node's declaration. If no policy can be stored yet, every
//	          reachable member has been asked. Only then does the node open its Kafka listeners.
//
// # Calls between nodes
//
// A call of link.ServiceSettings has the JSON number 1 as its body, and is answered with a JSON object: see
// answer.
//
// The package is imported by actors/broker. It is not part of the supported API.
package policyactor
