//go:build linux

// Command load is the client of a measurement. It runs in a process of its own and prints one line of JSON
// (see package bench) when it is done.
//
//	load produce -broker ADDR -topic T -mib N -record BYTES   franz-go, acks=all, with its default settings
//	load consume -broker ADDR -topic T -partitions P -mib N -passes R
//	    franz-go, from the start of each partition, R times, each time as a new consumer
//	load small -broker ADDR -topic T -partitions P -connections C -for D
//	    one small record in flight on each of C sockets, acks=all
//	load commit -broker ADDR -topic T -partitions P -connections C -for D
//	    one offset commit in flight on each of C sockets, each for a group of its own
//	load transact -broker ADDR -topic T -partitions P -connections C -for D
//	    franz-go, one transaction with one small record in flight for each of C producers
//	load poll -broker ADDR -topic T -for D                    fetches of one small record, one after another
//	load flood -broker ADDRS -topic T -record BYTES -acks all|1 -compression none|lz4 [-spread] -for D
//	    franz-go, as much as the broker takes, for a time
//	load tail ...                                             the same, read at the same time
//	load steady ... -kept K -mib N -retention BYTES -segment BYTES
//	    the same after a fill up to the retention, with one record in 100 for topic K and a consumer at most
//	    N MiB behind; it prints nothing, and fails if the consumer misses a record
//	load phases ... -connections C [-keys K] [-lag-mib N]
//	    a flood by C producers for each duration on standard input, with a line of JSON after each; the records
//	    have K random keys, or a consumer that is at most N MiB behind
//	load behind ... -kept K -partitions P -mib N              a flood, until N MiB of topic K are consumed
//	load batches -broker ADDRS -topic T -partitions P -batch BYTES -for D
//	    one batch in flight for each partition, about a hundred in a request, on bare sockets
//	load pace -broker ADDRS -topic T -partitions P -rate R -record BYTES -for D
//	    franz-go both ways, R records a second; the time from when one was due until it was received
//	load light -broker ADDRS -topic T -partitions P [-active A] -per-request N -batch BYTES -rate R -for D
//	    R requests a second with N prebuilt batches each, and a consumer that reads only their headers; the
//	    time from when one was due until it was received
//	load fill ... -mib N                                      the same batches, as fast as it can
//	load saturate ... -connections C -in-flight F -groups G [-compression zstd] -for D
//	    the same from C producers, while G consumers read each batch
//	load skim -broker ADDRS -topic T -partitions P            that consumer, from the start to the end
//	load acked -broker ADDRS -topic T -partitions P -rate R -record BYTES -for D
//	    the same without a consumer; the time until a record was acknowledged
//	load groups -broker ADDRS -topic T -groups G -mib N       G groups read all of it at the same time
//	load first -broker ADDR -topic T                          tries until a first record is acknowledged
//	load probe -broker ADDRS -topic T                         one record after another until one is
//	    acknowledged that was sent after a line came on standard input
//	load share -broker ADDRS -topic T -partitions P -connections W -record BYTES -mib N -rate R -for D
//	    N MiB through a share group of W consumers, then R records a second: the time until one is acknowledged
//	load state -broker ADDRS -topic T -for D
//	    one acknowledgement of a share group after the other, each beside a record for another node
//	load shares -broker ADDR -topic T -groups G               creates G share groups that nobody uses
//	load queue -broker ADDRS -topic T -jobs N -workers W [-work D] [-ordered] [-waiting M -lead D]
//	    franz-go both ways, N jobs through the queue T of the group T; see package jobs
//	load hold -broker ADDR -connections C                     C idle connections until standard input ends
//
// With -ca FILE, the commands that use franz-go and the light client connect with TLS. The program measures
// only time. tests/bench/peers runs it and measures the broker's CPU and memory.
//
// This package is not part of the supported API.
package main
