package kafkaconfig

import (
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/metadatapb"
)

// TestShareGroupsHaveTheValuesOfTheNearestLayer: a group's own, then the broker's, then Kafka's defaults.
func TestShareGroupsHaveTheValuesOfTheNearestLayer(t *testing.T) {
	i := image.New()
	set := func(to *metadatapb.AlterConfig) {
		t.Helper()
		next, event := i.Apply(&metadatapb.Command{Kind: &metadatapb.Command_AlterConfig{AlterConfig: to}})
		if refused, is := event.(image.Rejected); is {
			t.Fatal(refused.Err)
		}
		i = next
	}
	want := Share{
		Session: 45 * time.Second, Heartbeat: 5 * time.Second, Interval: time.Second, MaxSize: 200,
		Lock: 30 * time.Second, Deliveries: 5, Locks: 2000, Renewals: true,
	}
	if got := ShareOf(i, 1, i.GroupConfigs("g")); got != want {
		t.Fatalf("got %+v, want %+v", got, want)
	}
	set(&metadatapb.AlterConfig{Group: "g", Set: map[string]string{
		ShareLock: "20000", ShareReset: "by_duration:P1DT1.5S", ShareIsolation: "read_committed", ShareRenewals: "false",
	}})
	want.Lock, want.Committed, want.Renewals = 20*time.Second, true, false
	want.Start.Since = 24*time.Hour + 1500*time.Millisecond
	if got := ShareOf(i, 1, i.GroupConfigs("g")); got != want {
		t.Fatalf("got %+v, want %+v", got, want)
	}
}

// TestShareConfigsHaveBounds: what a group may have lies between two configs of the broker.
func TestShareConfigsHaveBounds(t *testing.T) {
	for _, test := range []struct {
		name, value string
		taken       bool
	}{
		{ShareLock, "15000", true},
		{ShareLock, "14999", false},
		{ShareLock, "60001", false},
		{ShareDeliveries, "10", true},
		{ShareDeliveries, "11", false},
		{ShareDeliveries, "1", false},
		{ShareLocks, "99", false},
		{ShareSession, "44999", false},
		{ShareHeartbeat, "15001", false},
		{ShareInterval, "0", true},
		{ShareReset, "earliest", true},
		{ShareReset, "by_duration:PT24H", true},
		{ShareReset, "by_duration:PT0S", false},
		{ShareReset, "by_duration:", false},
		{ShareReset, "by_duration:P1Y", false},
		{ShareReset, "none", false},
		{ShareIsolation, "READ_COMMITTED?", false},
		{ShareDeadLetters, "__letters", false},
		{"share.unknown", "1", false},
	} {
		err := ValidateGroup(map[string]string{test.name: test.value}, nil, Layers{})
		if taken := err == nil; taken != test.taken {
			t.Errorf("%s=%s: got %v, want taken %v", test.name, test.value, err, test.taken)
		}
	}
}
