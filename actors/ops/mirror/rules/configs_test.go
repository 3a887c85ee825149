package rules

import (
	"fmt"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
)

// describedAs returns configs of the form "key=value" as a DescribeConfigs response has them.
func describedAs(source kmsg.ConfigSource, text string) (all []kmsg.DescribeConfigsResponseResourceConfig) {
	for config := range strings.FieldsSeq(text) {
		key, value, _ := strings.Cut(config, "=")
		all = append(all, kmsg.DescribeConfigsResponseResourceConfig{Name: key, Value: &value, Source: source})
	}
	return all
}

func checkPrinted(t *testing.T, got, want any) {
	t.Helper()
	if fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestConfigsAreChosenByValueAndStayInTheirCluster(t *testing.T) {
	source := ConfigsOf(append(describedAs(kmsg.ConfigSourceDefaultConfig, "retention.ms=-1"),
		describedAs(kmsg.ConfigSourceDynamicTopicConfig, "internal.remote.restored=a internal.restore.pending=a "+
			"internal.copy={} leader.racks=a remote.storage.enable=false min.insync.replicas=3")...))
	here := Destination{
		Defaults: map[string]string{kafkaconfig.RetentionMillis: "604800000"},
		Own:      map[string]string{kafkaconfig.RemoteStorage: "true"}, Replicas: 2,
	}
	checkPrinted(t, here.Wanted(source), "map[min.insync.replicas:2 retention.ms:-1]")
}

func TestAnInheritedConfigIsSetOnlyIfItDiffersOrDecidesAboutRecords(t *testing.T) {
	source := ConfigsOf(append(describedAs(kmsg.ConfigSourceDynamicTopicConfig, "segment.ms=5"),
		describedAs(kmsg.ConfigSourceStaticBrokerConfig, "segment.bytes=5 retention.bytes=5 min.insync.replicas=2")...))
	here := Destination{Replicas: 3, Defaults: map[string]string{
		"segment.ms": "5", "segment.bytes": "5", "retention.bytes": "5", "min.insync.replicas": "2",
	}}
	checkPrinted(t, here.Wanted(source), "map[retention.bytes:5 segment.ms:5]")
	here.Replicas = 2
	checkPrinted(t, here.Wanted(source)["min.insync.replicas"], "2")
	for _, c := range []struct{ own, copied, want string }{{"5", "5", "5"}, {"4", "4", ""}, {"4", "3", "5"}} {
		here.Own, here.Copied = map[string]string{"segment.bytes": c.own}, map[string]string{"segment.bytes": c.copied}
		checkPrinted(t, here.Wanted(source)["segment.bytes"], c.want)
	}
}

func TestTheDefaultRacksOfLeadersStayInTheirCluster(t *testing.T) {
	source := ConfigsOf(describedAs(kmsg.ConfigSourceDynamicDefaultBrokerConfig, "leader.racks=a"))
	checkPrinted(t, Destination{}.Wanted(source), "map[]")
}

func TestTheOldLimitOfTimestampsBecomesTwo(t *testing.T) {
	source := ConfigsOf(describedAs(kmsg.ConfigSourceDynamicTopicConfig,
		timestampDifference+"=5000 "+timestampAfter+"=7"))
	source.Translate()
	checkPrinted(t, Destination{}.Wanted(source),
		"map[message.timestamp.after.max.ms:7 message.timestamp.before.max.ms:5000]")
}

func TestValuesOfOtherBrokersAreTranslated(t *testing.T) {
	const most = "9223372036854775807"
	for reported, want := range map[string]string{
		"delete.retention.ms=-1": most, "delete.retention.ms=0": "0", "segment.ms=-1": most, "segment.ms=0": "1",
		"min.cleanable.dirty.ratio=-1": "0", "cleanup.policy=none": "", "cleanup.policy=delete,delete": "delete",
		"cleanup.policy=Compact, delete": "compact,delete", "compression.type=none": "producer",
		"segment.bytes=14": "1048576", "segment.bytes=4294967296": "2147483647", "segment.index.bytes=0": "4",
		"max.message.bytes=4294967295": "2147483647", "retention.ms=-3600000": "-1", "retention.bytes=-2": "-1",
		"retention.bytes=18446744073709551615": most, "max.compaction.lag.ms=9223372036854": "9223372036854",
		"max.compaction.lag.ms=-1": most, "flush.messages=0": "1", "local.retention.ms=-2": "-2",
	} {
		key, value, _ := strings.Cut(reported, "=")
		got := translateValue(key, value)
		if reason := kafkaconfig.Topic.Lookup(key).Check(got); got != want || reason != "" {
			t.Errorf("%s: got %q (%s), want %q", reported, got, reason, want)
		}
	}
}
