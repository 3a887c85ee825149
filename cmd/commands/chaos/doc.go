// Package chaos is the command that runs a program in any language against a throw-away cluster, injects the
// faults of a seed in real time, and checks what the program has made of its input.
//
//	command.go, campaign.go     the flags; the seeds, and the search for a shorter schedule
//	run.go, compare.go          one run, from the start of the cluster to the verdict
//	network.go, tap.go          the relays between all processes, and what they learn from Kafka's frames
//	instance.go, members.go     the processes of the program, and their sessions in groups
//	choices.go, *_faults.go     the faults
//	feed.go, result.go, hook.go the records that go in and come out, and the user's own commands
//	report.go, junit.go         the output
//
// Each instance of the program has a listener of its own on each node, which advertises a relay. So the
// command knows which instance has sent a request, can kill it before the request or its response arrives,
// and can cut it off alone, and no response has to be rewritten.
//
// The schedules, the shrinking and the assertions are in the packages below chaos, which chroniktest uses
// too. This package is not part of the supported API.
package chaos
