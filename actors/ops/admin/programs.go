package admin

import (
	"cmp"
	"slices"
	"time"
)

// Program is a Kafka client with all its connections. The protocol has no identity of a process, so
// connections count as one program if they have the same client id, user, host and software.
type Program struct {
	ClientID, User, Host string
	Software, Version    string   // empty if the client does not name them
	Nodes                []int32  // ascending
	Listeners            []string // sorted
	Connections          int
	Since                time.Time // when the oldest connection was opened

	Requests, BytesIn, BytesOut int64 // the sums of the open connections
}

// Programs groups the connections of some nodes by program, sorted by client id, user and host.
func Programs(lists ...Clients) []Program {
	var all []Program
	for _, list := range lists {
		for _, one := range list.Clients {
			all = append(all, Program{
				ClientID: one.ClientID, User: one.User, Host: hostOf(one.Address),
				Software: one.Software, Version: one.Version,
				Nodes: []int32{list.NodeID}, Listeners: []string{one.Listener}, Connections: 1, Since: one.Since,
				Requests: one.Requests, BytesIn: one.BytesIn, BytesOut: one.BytesOut,
			})
		}
	}
	// The software is in descending order, so that connections without one follow those that name it.
	slices.SortFunc(all, func(a, b Program) int {
		return cmp.Or(cmp.Compare(a.ClientID, b.ClientID), cmp.Compare(a.User, b.User), cmp.Compare(a.Host, b.Host),
			cmp.Compare(b.Software, a.Software), cmp.Compare(b.Version, a.Version))
	})
	programs := all[:0]
	for _, one := range all {
		if last := len(programs) - 1; last >= 0 && programs[last].owns(&one) {
			programs[last].add(&one)
		} else {
			programs = append(programs, one)
		}
	}
	return programs
}

// owns reports whether a connection belongs to p. A client names its software only in ApiVersions, which it
// need not send on every connection.
func (p *Program) owns(c *Program) bool {
	sameSoftware := c.Software == "" || c.Software == p.Software && c.Version == p.Version
	return c.ClientID == p.ClientID && c.User == p.User && c.Host == p.Host && sameSoftware
}

func (p *Program) add(c *Program) {
	p.Nodes, p.Listeners = insertSorted(p.Nodes, c.Nodes[0]), insertSorted(p.Listeners, c.Listeners[0])
	p.Connections++
	p.Requests += c.Requests
	p.BytesIn += c.BytesIn
	p.BytesOut += c.BytesOut
	if c.Since.Before(p.Since) {
		p.Since = c.Since
	}
}

func insertSorted[T cmp.Ordered](set []T, value T) []T {
	if at, found := slices.BinarySearch(set, value); !found {
		return slices.Insert(set, at, value)
	}
	return set
}
