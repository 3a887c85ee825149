package settings

import (
	"fmt"
	"net"
	"net/netip"
	"os"

	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/metadata/image/users"
)

// refusedLater returns what a start would only find out once it works with the settings: they are right by
// themselves, and do not fit each other, the data, or what a cluster takes.
func refusedLater(settings *config.Config) []config.Problem {
	problems := sharedPorts(settings)
	for _, reason := range broker.Problems(*settings) {
		problems = append(problems, config.Problem{Reason: reason})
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
	if name, _ := settings.Access.First(); name != "" && !there { // a cluster that exists makes no first user
		if err := (users.Key{User: name, Mechanism: users.SHA256}).Check(); err != nil {
			problems = append(problems, config.Problem{Key: "access.first_user", Reason: err.Error()})
		}
	}
	return problems
}

// sharedPorts returns the addresses of the node that another one of its own keeps it from listening on.
func sharedPorts(settings *config.Config) []config.Problem {
	type place struct{ key, address string }
	places := []place{{"bind.metrics", settings.Bind.Metrics}, {"bind.raft", settings.Bind.Raft}}
	for _, door := range settings.KafkaListeners() {
		key := "listener " + door.Name
		if door.Name == config.DefaultListener {
			key = "bind.kafka"
		}
		places = append(places, place{key, door.Bind})
	}
	var problems []config.Problem
	for i, one := range places {
		for _, other := range places[:i] {
			if overlap(one.address, other.address) {
				problems = append(problems, config.Problem{Key: one.key, Reason: fmt.Sprintf(
					"%s takes the port of %s, which is %s", one.address, other.key, other.address)})
			}
		}
	}
	return problems
}

// overlap tells whether nobody can listen on both addresses. Of names only the same one is known to be so.
func overlap(a, b string) bool {
	hostA, portA, errA := net.SplitHostPort(a)
	hostB, portB, errB := net.SplitHostPort(b)
	if errA != nil || errB != nil || portA != portB || portA == "0" {
		return false // one of them is off, or gets a port of its own
	}
	return hostA == hostB || covers(hostA, hostB) || covers(hostB, hostA)
}

// covers tells whether a host stands for all addresses of the machine, and the other for one of them.
func covers(all, one string) bool {
	address, err := netip.ParseAddr(all)
	other, noAddress := netip.ParseAddr(one)
	return err == nil && address.IsUnspecified() && (address.Is6() || noAddress != nil || other.Is4())
}
