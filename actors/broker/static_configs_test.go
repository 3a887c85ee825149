package broker

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/memnet"
	kafka "github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/partition/cleaner"
)

// TestUntouchedSettingsAreDefaults: what nobody has changed is told as a default, and the default is what
// holds.
func TestUntouchedSettingsAreDefaults(t *testing.T) {
	settings := config.Default()
	if _, err := settings.Complete(); err != nil {
		t.Fatal(err)
	}
	inherited := kafka.Layers{Static: staticConfigs(settings)}
	full := kafka.Layers{Static: brokerConfigs(settings)}
	for _, definition := range kafka.Topic.All() {
		got, want := inherited.ResolveTopic(definition), full.ResolveTopic(definition)
		untouched := got.Source == kafka.SourceDefault || definition.Name == kafka.MinInsyncReplicas
		if !untouched || got.Value != want.Value {
			t.Errorf("%s = %s from %d, want the default %s", definition.Name, got.Value, got.Source, want.Value)
		}
	}
	for name, want := range brokerConfigs(settings) {
		definition := kafka.Broker.Lookup(name)
		if got := inherited.ResolveBroker(definition); got.Value != want && !definition.NoDefault {
			t.Errorf("%s = %s, the setting is %s", name, got.Value, want)
		}
	}
}

// TestAddressesOfAllListenersAreTold with names that tell their security apart.
func TestAddressesOfAllListenersAreTold(t *testing.T) {
	settings := config.Default()
	settings.Listeners = []config.Listener{{Name: "safe", Bind: "10.0.0.5:9094", SASL: []string{config.ScramSHA256}}}
	for bind, want := range map[string]string{
		"": "safe://10.0.0.5:9094", "10.0.0.5:9092": "PLAINTEXT://10.0.0.5:9092,safe://10.0.0.5:9094",
	} {
		one := settings
		one.Bind.Kafka = bind
		if _, err := one.Complete(); err != nil {
			t.Fatal(err)
		}
		for _, name := range []string{kafka.Listeners, kafka.AdvertisedListeners} {
			if got := staticConfigs(one)[name]; got != want {
				t.Errorf("%s: got %s, want %s", name, got, want)
			}
		}
	}
}

// TestConnectionsAreBoundedAnew: max.connections holds for the next connection once it is altered.
func TestConnectionsAreBoundedAnew(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		network := memnet.New()
		node := embedded(t, memoryDisk(), network, "here", nil)
		defer stopNode(t, node)
		alter := func(name, value string) {
			t.Helper()
			request := kmsg.NewPtrIncrementalAlterConfigsRequest()
			request.SetVersion(1)
			resource := kmsg.NewIncrementalAlterConfigsRequestResource()
			resource.ResourceType, resource.ResourceName = kmsg.ConfigResourceTypeBroker, "1"
			one := kmsg.NewIncrementalAlterConfigsRequestResourceConfig()
			one.Name, one.Value = name, &value
			resource.Configs = append(resource.Configs, one)
			request.Resources = append(request.Resources, resource)
			requestOf(t, node, request, func(r *kmsg.IncrementalAlterConfigsResponse) int16 {
				if err := kerr.ErrorForCode(r.Resources[0].ErrorCode); err != nil {
					t.Errorf("%s=%s: %v", name, value, err)
				}
				return 0
			})
		}
		served := func() bool { // and keeps the connection
			socket, err := network.DialContext(t.Context(), "tcp", node.Addr())
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { _ = socket.Close() })
			// ApiVersions 0 with correlation id 7 and no client id.
			request := []byte{0, 0, 0, 10, 0, 18, 0, 0, 0, 0, 0, 7, 0xff, 0xff}
			if _, err := socket.Write(request); err != nil {
				return false
			}
			_ = socket.SetReadDeadline(time.Now().Add(patience))
			_, err = socket.Read(make([]byte, 4))
			return err == nil
		}
		if !served() {
			t.Fatal("a connection is refused at the start")
		}
		alter("max.connections", "1")
		if served() {
			t.Error("a second connection is served though one is allowed")
		}
		alter("max.connections", "100")
		if !served() {
			t.Error("a connection is refused though a hundred are allowed")
		}
	})
}

func TestPaceOfCompactionFollowsAlterations(t *testing.T) {
	altered := kafka.Layers{
		Broker: map[string]string{kafka.CleanerRate: "1000.5", kafka.CleanerBackoff: "7", kafka.CleanerThreads: "3"},
		Static: staticConfigs(config.Default()),
	}
	want := cleaner.Pace{Interval: 7 * time.Millisecond, Rate: 1000, KeyBytes: cleaner.DefaultPace.KeyBytes, Threads: 3}
	if got := paceOf(altered); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestPaceOfCompactionFollowsTheSettings(t *testing.T) {
	settings := config.Default()
	if got := paceOf(kafka.Layers{Static: staticConfigs(settings)}); got != cleaner.DefaultPace {
		t.Errorf("got %+v by default, want %+v", got, cleaner.DefaultPace)
	}
	settings.Log.CompactionRate, settings.Log.CompactionThreads = 32<<20, 5
	layers := kafka.Layers{Static: staticConfigs(settings), Broker: map[string]string{kafka.CleanerThreads: "0"}}
	if got := paceOf(layers); got.Rate != 32<<20 || got.Threads != 5 {
		t.Errorf("got %+v, want the rate and the threads of the settings", got)
	}
	settings.Log.CompactionRate = config.Unlimited
	if got := paceOf(kafka.Layers{Static: staticConfigs(settings)}); got.Rate < 1<<60 {
		t.Errorf("got the rate %d, want no limit", got.Rate)
	}
}
