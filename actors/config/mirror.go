package config

// Mirror is the table [mirror]. The mirrors themselves are in the metadata; see the command mirror.
type Mirror struct {
	CredentialsFile string `toml:"credentials_file" scope:"node" is:"path" help:"TOML file with the TLS settings and logins that mirrors may use, each bound to its hosts; every new connection reads it again"`
}
