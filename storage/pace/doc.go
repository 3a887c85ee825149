// Package pace sets the rate of background work, such as sorting and compaction, and tells whether its
// backlog keeps growing.
//
// A Pacer without a fixed rate follows two rules:
//
//   - The rate is at least Config.Floor, and at least the backlog divided by Config.Horizon. Work that
//     arrives at a steady rate therefore has a backlog of at most that rate times the horizon, provided that
//     the machine can do the work at all. Clients cannot push the rate below this minimum.
//   - Above the minimum, the rate doubles each second while it holds the work back, and halves each second
//     while the clients' writes are markedly slower than they were without the work. While no client writes,
//     the work may exceed it.
//
// The package has no goroutine, clock or logger; callers pass the time. It is not part of the supported API.
package pace
