// Package queues creates work queues, counts their jobs and replays their dead letters. A queue is a topic
// whose config queue.groups names share groups, so the package uses only Kafka's admin requests, and
// admintag.JobsTag and RecordsTag for the counts. The command line and the console import it.
//
// This package is not part of the supported API.
package queues
