// Package kubernetes has the steps of the Helm chart, whose image has no shell: finding the zone of a pod,
// adding and removing nodes before the StatefulSet is scaled, and reusing the volume of a removed node.
//
// It only reads from the Kubernetes API, with two GET requests that do not justify client-go. It is
// imported by cmd/chronik-server.
//
// This package is not part of the supported API.
package kubernetes
