// Package commands holds no code. The packages below it are the subcommands of chronik-server other than
// start, one package for each subject. Package session finds the cluster and the credentials for them.
//
// A command is a struct whose fields are its flags and arguments, with tags for kong, and whose Run method
// does the work. cmd/chronik-server lists the commands and turns their errors into exit statuses. If the
// console offers the same task, the work is done in internal/adminclient, and the command only converts its
// struct to that of the operation.
//
// Most commands use the Kafka protocol through franz-go, like any other client: they work on any Kafka
// cluster and have only the permissions of the authenticated user. The others call the HTTP admin API of a
// node.
//
// This package is not part of the supported API.
package commands
