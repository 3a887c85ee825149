// Package session resolves the cluster address and the credentials of a command, connects to the cluster, and
// prompts the user at the terminal.
//
// The cluster is selected by the first of: --server, --profile, --config, --command-config or --admin-url;
// CHRONIK_SERVER, CHRONIK_PROFILE or CHRONIK_CONFIG; the default profile; the node that would start in this
// environment. If that yields only a Kafka address or only an HTTP address, the node is asked for the other
// one, and the cluster id is compared at both.
//
// The SASL and TLS settings come from the same source, and flags or environment variables override them one
// by one. The password of a profile is used only for that profile's user.
//
// A schema registry that is named by a URL has credentials of its own (registry.go). Without a URL, the node
// is asked for its registry, which gets the cluster's credentials (registry_discovery.go).
//
// The file of profiles is ~/.config/chronik/profiles.toml ($CHRONIK_PROFILES):
//
//	use = "production"
//
//	[profile.production]
//	server = ["a.example:9094", "b.example:9094"]
//	admin_url = "https://a.example:10001"
//	user = "ann"
//	password_file = "ann.txt"       # beside this file; without one the command asks
//	ca = "ca.pem"                   # implies tls = true
//
// A password is never taken from the command line, where everybody on the machine can read it.
//
// Only packages under cmd import it. This package is not part of the supported API.
package session
