// Package commands holds no code: the folders below it are what chronik-server can do besides running a node,
// one package for each subject.
//
//	topics, records, groups, access, clients, settings, measure, bundle, imports, backup, completion
//	          the commands; cmd/chronik-server lists them by name
//	session   where the cluster is and who asks: flags, profiles, connections
//	show      how answers look: tables, JSON, text that is safe for a terminal, progress
//	nodeapi   the HTTP listener of one node, for what Kafka's protocol does not have
//
// A command is a struct whose fields are its flags and arguments, for kong, and whose method
// Run(*session.Session) error does the work. cmd/chronik-server turns errors into exit statuses.
//
// Commands speak Kafka's protocol through franz-go, like every other client: they work on any Kafka cluster
// and have no rights but those of the user they log in as.
package commands
