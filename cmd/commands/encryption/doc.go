// Package encryption implements chronik-server encryption, which manages the keys of an encrypted bucket. It
// uses the bucket and the key file of a node's configuration, and contacts no node.
//
// Only cmd/chronik-server and tests import the package. This package is not part of the supported API.
package encryption
