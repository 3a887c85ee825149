// Package session tells commands where the cluster is and who asks, and connects them.
//
// Where comes from the first of: --server, --profile or --config on the command line; CHRONIK_SERVER,
// CHRONIK_PROFILE or CHRONIK_CONFIG in the environment; the profile that the file of profiles names as the
// usual one; 127.0.0.1:9092. Who and how (user, TLS) comes with it, and each of its parts can be given on
// the command line or in the environment instead. The password of a profile is only for its own user.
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
// Imported by commands and cmd.
package session
