// Package setup implements chronik-server init, which writes the files of a secured cluster into a folder:
//
//	nodes.txt            the nodes; a repetition for other nodes is refused, since it could mix two clusters
//	certs/               the folder of package pki, with the CA's key
//	admin.password       the password of the super user admin
//	admin.properties     how a Java client logs in as admin; admin-librdkafka.properties is for librdkafka
//	deploy.sh            sends each node its folder over ssh, and runs install.sh there
//	node-ID/             chronik.toml, install.sh, the first user, and links to its files in certs
//
// The links keep a node's folder up to date when cert renews, revokes or replaces the CA. With --from, a
// node's folder also has open.toml, which is its file so far, and transition.toml, with which it serves both
// the former clients and peers and the secured ones. deploy.sh --finish adds the empty file finish.
//
// Files are only ever created, each atomically, and secrets before the files that depend on them. So a
// repetition completes an interrupted run, and otherwise only renews certificates that have expired. The
// package contacts no node.
//
// Only cmd/chronik-server imports the package. This package is not part of the supported API.
package setup
