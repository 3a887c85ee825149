// Package policy decides the one value that each setting of cluster scope has, and which nodes cannot keep
// it. docs/reference/cluster-settings.md has the rules as an operator sees them.
//
//	Declaration  what the configuration of one node names, and which features it has
//	Policy       the declarations of all nodes, and the values and required features that follow from them
//	State        a Policy as one node applies it
//	View         the State that belongs to a node's newest image
//
// A value, such as a retention time, is inherited by the nodes that do not name it. A feature, such as a
// listener or access to the bucket, needs addresses, files or secrets and cannot be inherited. A node that
// lacks a required feature is excluded from leadership, and closes the ports that would be weaker.
//
// # Stored form
//
// The policy is stored as the dynamic configs of image.PolicyBroker, and changes in one command:
//
//	policy.revision      a counter; the controller accepts only the next number
//	policy.document      the Policy as JSON, version 1
//	policy.binding       "true" if the files alone protect less; it raises the format of the metadata
//	policy.excluded.ID   "true" for each node that is excluded
//	Kafka's names        the static broker configs of cluster scope; empty for a default
//
// Nothing is stored until all nodes have registered and answered. Until then each node derives a provisional
// policy from the declarations that it has heard, by the rule that also gives the first stored one.
//
// The package sends nothing; actors/ops/policyactor does. It is imported by that package, by actors/broker
// and by the packages that show or change settings.
//
// This package is not part of the supported API.
package policy
