package quotas

import (
	"fmt"
	"math"
	"net/netip"
	"strconv"
	"strings"
	"sync/atomic"
)

// Hosts says how many connections each client host may have open.
type Hosts struct {
	standard int
	others   map[netip.Addr]int
}

// ParseHosts parses Kafka's max.connections.per.ip and max.connections.per.ip.overrides, such as
// "10.0.0.1:100,::1:5". Host names are rejected, because a change of their address would go unnoticed.
func ParseHosts(standard int, overrides string) (*Hosts, error) {
	h := &Hosts{standard: standard, others: make(map[netip.Addr]int)}
	for one := range strings.SplitSeq(overrides, ",") {
		if one = strings.TrimSpace(one); one == "" {
			continue
		}
		colon := strings.LastIndexByte(one, ':')
		if colon < 0 {
			return nil, fmt.Errorf("%q has no number: write ADDRESS:CONNECTIONS", one)
		}
		address, err := netip.ParseAddr(strings.Trim(one[:colon], "[] "))
		if err != nil {
			return nil, fmt.Errorf("%q is no IP address: names of hosts are not looked up", one[:colon])
		}
		most, err := strconv.ParseInt(strings.TrimSpace(one[colon+1:]), 10, 32)
		if err != nil || most < 0 {
			return nil, fmt.Errorf("%q is no number of connections from 0 to %d", one[colon+1:], math.MaxInt32)
		}
		h.others[address.Unmap().WithZone("")] = int(most)
	}
	return h, nil
}

// Most returns how many connections a host may have.
func (h *Hosts) Most(host string) int {
	if len(h.others) > 0 {
		if address, err := netip.ParseAddr(host); err == nil {
			if most, set := h.others[address.Unmap().WithZone("")]; set {
				return most
			}
		}
	}
	return h.standard
}

// PerHost returns a function that gives the connection limit of a host under the dynamic configs that read
// returns. It parses the configs only when they change. If they do not parse, the previous ones stay in
// use; configs are validated when they are set.
func PerHost(read func() (standard int, overrides string)) func(host string) int {
	type known struct {
		standard  int
		overrides string
		hosts     *Hosts
	}
	var last atomic.Pointer[known]
	return func(host string) int {
		standard, overrides := read()
		now := last.Load()
		if now == nil || now.standard != standard || now.overrides != overrides {
			hosts, err := ParseHosts(standard, overrides)
			switch {
			case err == nil:
			case now != nil:
				hosts = now.hosts
			default:
				hosts = &Hosts{standard: standard}
			}
			now = &known{standard, overrides, hosts}
			last.Store(now)
		}
		return now.hosts.Most(host)
	}
}
