package settings

import (
	"cmp"
	"fmt"
	"net"
	"net/netip"
	"os"
	"strings"

	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/login"
	"github.com/chronik-go/chronik/actors/metadata/image/users"
	"github.com/chronik-go/chronik/storage/datadir"
	"github.com/chronik-go/chronik/storage/vfs"
)

// startupProblems returns the errors that a start would hit after parsing: settings that are valid alone, but
// conflict with each other, with the data directory or with the cluster's rules.
func startupProblems(settings *config.Config) []config.Problem {
	problems := append(MissingListener(settings), sharedPorts(settings)...)
	for _, reason := range broker.Problems(*settings) {
		problems = append(problems, config.Problem{Reason: reason})
	}
	if settings.LDAP.URL != "" {
		if _, err := login.NewDirectoryClient(settings.LDAP); err != nil {
			key, reason, _ := strings.Cut(err.Error(), " ")
			problems = append(problems, config.Problem{Key: strings.TrimSuffix(key, ":"), Reason: reason})
		}
	}
	id, there := StoredNode(settings.DataDir)
	info, err := os.Stat(settings.DataDir)
	switch {
	case err == nil && !info.IsDir():
		problems = append(problems, config.Problem{Key: "data_dir", Reason: settings.DataDir + " is no folder"})
	case there && id != settings.NodeID:
		problems = append(problems, config.Problem{Key: "node_id", Reason: fmt.Sprintf(
			"is %d, and the data in %s belongs to node %d", settings.NodeID, settings.DataDir, id)})
	}
	problems = append(problems, diskProblems(settings)...)
	if name, _ := settings.Access.First(); name != "" && !there { // a cluster that exists makes no first user
		if err := (users.Key{User: name, Mechanism: users.SHA256}).Check(); err != nil {
			problems = append(problems, config.Problem{Key: "access.first_user", Reason: err.Error()})
		}
	}
	return problems
}

// diskProblems returns a problem for each further directory that belongs to something else.
func diskProblems(settings *config.Config) (problems []config.Problem) {
	if storedProperty(settings.DataDir, "shard.of") != "" {
		return []config.Problem{{Key: "data_dir", Reason: settings.DataDir + " is a further disk of a node; " +
			"list it in data_dirs, and name the directory that has the folder metadata"}}
	}
	owner := cmp.Or(
		storedProperty(settings.DataDir, "shards.owner"), storedProperty(settings.DataDir, "directory.id"))
	for _, disk := range settings.Disks()[1:] {
		info, err := os.Stat(disk)
		_, used := StoredNode(disk)
		switch of := storedProperty(disk, "shard.of"); {
		case err == nil && !info.IsDir():
			problems = append(problems, config.Problem{Key: "data_dirs", Reason: disk + " is no folder"})
		case used && (of == "" || of != owner):
			problems = append(problems, config.Problem{Key: "data_dirs", Reason: fmt.Sprintf(
				"%s has data that does not belong to the data directory %s", disk, settings.DataDir)})
		case err == nil:
			if refusal := datadir.CheckNewDisk(vfs.OS(), disk); refusal != nil {
				problems = append(problems, config.Problem{Key: "data_dirs", Reason: refusal.Error()})
			}
		}
	}
	return problems
}

// MissingListener returns a problem if there is no Kafka listener. Only an embedded node needs none.
func MissingListener(settings *config.Config) []config.Problem {
	if len(settings.KafkaListeners()) > 0 {
		return nil
	}
	return []config.Problem{
		{Key: "bind.kafka", Reason: "is off, and there are no [[listeners]]: clients have no way in"},
	}
}

// sharedPorts returns a problem for each pair of the node's bind addresses that conflict.
func sharedPorts(settings *config.Config) []config.Problem {
	type binding struct{ key, address string }
	bindings := []binding{{"bind.metrics", settings.Bind.Metrics}, {"bind.raft", settings.Bind.Raft}}
	for _, listener := range settings.KafkaListeners() {
		key := "listener " + listener.Name
		if listener.Name == config.DefaultListener {
			key = "bind.kafka"
		}
		bindings = append(bindings, binding{key, listener.Bind})
	}
	var problems []config.Problem
	for i, one := range bindings {
		for _, other := range bindings[:i] {
			if overlap(one.address, other.address) {
				problems = append(problems, config.Problem{Key: one.key, Reason: fmt.Sprintf(
					"%s takes the port of %s, which is %s", one.address, other.key, other.address)})
			}
		}
	}
	return problems
}

// overlap reports whether two bind addresses conflict. Host names are compared without being resolved.
func overlap(a, b string) bool {
	hostA, portA, errA := net.SplitHostPort(a)
	hostB, portB, errB := net.SplitHostPort(b)
	if errA != nil || errB != nil || portA != portB || portA == "0" {
		return false // one of them is off, or gets a port of its own
	}
	return hostA == hostB || covers(hostA, hostB) || covers(hostB, hostA)
}

// covers reports whether the host all is a wildcard address that includes the host one.
func covers(all, one string) bool {
	address, err := netip.ParseAddr(all)
	other, noAddress := netip.ParseAddr(one)
	return err == nil && address.IsUnspecified() && (address.Is6() || noAddress != nil || other.Is4())
}

// badIssuerFiles returns the keys and CAs of token issuers that would stop a node from starting.
func badIssuerFiles(settings *config.Config) []config.Problem {
	if !settings.NeedsTokenIssuers() {
		return nil
	}
	var problems []config.Problem
	for _, issuer := range settings.TokenIssuers() {
		table := "oauth."
		if issuer != settings.OAuth {
			table = "issuer " + issuer.Issuer + ": "
		}
		check := func(key, place string) {
			if err := login.CheckKeys(place, issuer.CA); err != nil {
				problems = append(problems, config.Problem{Key: table + key, Reason: err.Error()})
			}
		}
		if issuer.JWKS != "" {
			check("jwks", issuer.JWKS)
		}
		if issuer.JWKS == "" || issuer.ClientID != "" {
			check("ca", "")
		}
	}
	return problems
}
