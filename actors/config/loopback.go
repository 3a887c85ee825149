package config

import (
	"cmp"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
)

const (
	loopbackHost = "127.0.0.1"
	allAddresses = "0.0.0.0"
)

// defaultHostVariable replaces the default host of bind.kafka. The container image sets it, because no client
// reaches the loopback of a container. It is no setting, since a variable for a setting overrides the file.
const defaultHostVariable = "CHRONIK_DEFAULT_HOST"

// IsLoopback reports whether only this machine can reach a HOST or HOST:PORT. Names are not resolved.
func IsLoopback(address string) bool {
	host := hostOf(address)
	ip, _ := netip.ParseAddr(host) // A name yields the zero address, which is no loopback.
	return ip.IsLoopback() || strings.EqualFold(host, "localhost")
}

// IsLocalByDefault reports whether Complete has bound bind.kafka to loopback because nothing names another
// host.
func (c *Config) IsLocalByDefault() bool { return c.localByDefault }

// hostOf returns "" if the address has no host, or is invalid. Its own setting reports that.
func hostOf(address string) string {
	complete, _ := hostPort(address, "", "0")
	host, _, _ := net.SplitHostPort(complete)
	return host
}

func namesOtherHost(addresses ...string) bool {
	return slices.ContainsFunc(addresses, func(one string) bool { return hostOf(one) != "" && !IsLoopback(one) })
}

// loopbackFor returns the host to listen on for an advertised address that is on loopback, or empty.
func loopbackFor(advertised string) string {
	if ip, err := netip.ParseAddr(hostOf(advertised)); err == nil {
		return ip.String()
	}
	return loopbackHost
}

// raftAddresses returns all addresses at which the settings expect the Raft listener of some node.
func (c *Config) raftAddresses() []string {
	addresses := append(c.JoinAddresses(), c.Advertise.Raft)
	for _, peer := range c.Peers {
		addresses = append(addresses, peer.Raft)
	}
	return addresses
}

// kafkaBind returns bind.kafka as HOST:PORT. That listener has no login, so by default it serves only this
// machine, unless the settings show that clients or nodes run elsewhere.
func (c *Config) kafkaBind() (string, error) {
	addresses := append(c.raftAddresses(), c.Advertise.Kafka)
	for _, peer := range c.Peers {
		addresses = append(addresses, peer.Kafka)
	}
	host := loopbackFor(cmp.Or(c.Advertise.Kafka, c.own().Kafka))
	if namesOtherHost(addresses...) {
		host = allAddresses
	}
	return hostPort(c.Bind.Kafka, cmp.Or(c.defaultHost, host), portOf(c.own().Kafka, defaultKafkaPort))
}

func (c *Config) applyDefaultHost(environ []string, found *problems) {
	if text := variable(environ, defaultHostVariable); validHost(text) {
		c.defaultHost = text
	} else if text != "" {
		found.add("environment "+defaultHostVariable, "", fmt.Sprintf("%q is not a host without a port", text))
	}
}
