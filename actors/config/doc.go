// Package config holds every setting of a node. One Go struct has them all; its field tags carry the key in
// the file, the default, the environment variables, the flag and the help text. The table in
// docs/configuration.md is generated from it.
//
// A value comes from, in rising precedence: its default, the TOML file, the environment, the command line.
// The last three go through one setter, so a size or a duration is written the same way everywhere. An
// unknown key is an error that names the line and the nearest known key; so is a value that does not parse.
// Validation collects all problems, so that a file can be corrected in one go.
//
// It does not hold topic configs: those are in the metadata log, and the settings here are only their
// defaults. It does not read files or the environment itself (the program passes bytes and strings), and
// settings do not change while the node runs.
//
// It is pure. Of Chronik it imports only the parsers of the peers' secret and of a bucket's URL. Imported by
// cmd, actors/broker and tests.
package config
