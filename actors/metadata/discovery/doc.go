// Package discovery decides how a node finds the other nodes of its cluster, and which nodes it accepts.
//
// A node sends a Request to an address when it joins with the setting join, and while it knows no controller.
// The Response has the addresses of all nodes. They supplement the node's own metadata image until that is
// as new, and the data directory keeps the newest addresses for the next start.
//
//	the sender of a request                                  outcome
//	has a directory of another cluster                       OtherCluster
//	has the directory of a removed node                      Refused
//	has seen a newer directory of the receiver               Wait
//	has a copy of the directory of a running node            Wait; it stops if its copy is the older one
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
// a disk replacement. Requests are idempotent, and the receiver stores nothing but the announcement.
//
// # New addresses
//
// If most nodes have moved, no controller can register their addresses. So a response to a member says where
// the responding node is (Member), and the sender dials that hint in place of the registered address. A node
// takes a hint only from the response of the node that it is about, and only if neither of the two has seen a
// newer data directory of the other, which keeps a cluster and its clone apart. The sender of a request and
// the nodes in Member.Linked are therefore asked in the next round. Rounds go on while any link is down,
// since the missing node may know no current address.
//
// The hook of the Helm chart sends requests with Scale, which are answered with Scaling until the outcome is
// Scaled or Refused.
//
// Requests and responses are JSON objects, in which unknown keys are ignored. The package sends nothing
// itself. It is imported by actors/metadata, actors/broker and cmd/commands/kubernetes.
//
// This package is not part of the supported API.
package discovery
