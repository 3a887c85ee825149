// Package discovery decides how a node finds the other nodes of its cluster, and which nodes it accepts.
//
// A node sends a Request to an address when it joins with the setting join, and while it knows no controller.
// The Response has the addresses of all nodes. They supplement the node's own metadata image until that is
// as new, and the data directory keeps the newest addresses for the next start.
//
//	the sender of a request                                  outcome
//	has a directory of another cluster                       OtherCluster
//	has the directory of a removed node                      Refused
//	has another directory of this cluster                    Accepted
//	is empty, with a registered id and the same address      Accepted, once the former process has ended
//	is empty, with a registered id and another address       Refused
//	is empty, and was announced                              Accepted
//	is empty and new, with the address of a running node     Wait
//	is empty and new, with the secret or a certificate       Announcing: the receiver does what add-node does
//	is empty and new, without proof                          Unproven: the sender has to call add-node
//
// A joining node neither opens nor accepts links before it is accepted, since a link with the id of another
// node would replace that node's link. It then registers like any empty node, so the controller still checks
// a disk replacement. Requests are idempotent, and the receiver keeps nothing but the announcement.
//
// The hook of the Helm chart sends requests with Scale, which are answered with Scaling until the outcome is
// Scaled or Refused.
//
// Requests and responses are JSON objects, in which unknown keys are ignored. The package sends nothing
// itself. It is imported by actors/metadata, actors/broker and cmd/commands/kubernetes.
//
// This package is not part of the supported API.
package discovery
