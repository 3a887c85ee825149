package controller_test

import (
	"testing"

	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image/features"
	"github.com/chronik-go/chronik/protocol"
)

// TestBrokerOnAnotherDirectory is the table of checkDirectory: broker 3 had the directory 3.
func TestBrokerOnAnotherDirectory(t *testing.T) {
	w := newWorld(t, 3, nil)
	on := func(directory byte, empty bool) controller.RegisterBroker {
		return controller.RegisterBroker{ID: 3, Features: features.Registered(), Directory: [16]byte{directory}, Empty: empty}
	}
	w.do(onBrokers("shared", 1, 2, 3))
	w.do(onBrokers("alone", 3))
	const invalid = protocol.InvalidRegistration
	w.refuses(on(33, true), invalid, "Broker 3 comes with an empty data directory, and the one that it had has the only "+
		"copy of alone-0: mount its disk and start it again. If that disk is lost for good, run chronik-server cluster "+
		"remove-node 3 --force, and start it again then.")
	w.do(on(3, false)) // it is mounted
	w.do(controller.ReassignPartition{Topic: "alone", Brokers: []int32{3, 1}, AllowRFChange: true})
	w.refuses(on(33, true), invalid, "Broker 3 comes with an empty data directory, and the one that it had has the only "+
		"copy of alone-0: mount its disk and start it again. If that disk is lost for good, run chronik-server cluster "+
		"remove-node 3 --force, and start it again then.") // the other one is still copying
	w.complete("alone", 0)
	w.do(on(33, true))
	w.do(on(33, false)) // started again
	w.refuses(on(3, false), invalid, "Broker 3 went on with another data directory (IQAAAAAAAAAAAAAAAAAAAA) while this one "+
		"was away: start the broker there, or, if chronik-server cluster status knows of no partition without a leader, "+
		"empty this one to have it filled from the others.")
	w.do(onBrokers("new", 3))
	w.refuses(on(3, false), invalid, "Broker 3 went on with another data directory (IQAAAAAAAAAAAAAAAAAAAA) while this one "+
		"was away, and that one has the only copy of new-0: start the broker there, run chronik-server cluster "+
		"add-replicas, and come back with this one then.")
}
