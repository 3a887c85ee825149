package kafkaconfig

import (
	"slices"
	"strconv"
	"strings"

	"github.com/chronik-go/chronik/actors/metadata/image"
)

// Source tells which layer a value comes from. The numbers are those of the wire.
type Source int8

// Kafka's sources of configs.
const (
	SourceTopic         Source = 1
	SourceBroker        Source = 2 // dynamic, of one broker
	SourceDefaultBroker Source = 3 // dynamic, of all brokers
	SourceStatic        Source = 4
	SourceDefault       Source = 5
	SourceLogger        Source = 6 // the level of what a broker logs
	SourceClientMetrics Source = 7
	SourceGroup         Source = 8
)

// Layers holds the sources of config values, in the order of precedence.
type Layers struct {
	Topic   map[string]string // the topic's own
	Group   map[string]string // the consumer group's own
	Broker  map[string]string // dynamic, of one broker
	Default map[string]string // dynamic, of all brokers
	Static  map[string]string // the broker's configuration file

	image  *image.Image      // for the size of the cluster; may be nil
	topic  *image.Topic      // for its replication factor; may be nil
	policy map[string]string // replaces the entries of Static that have cluster scope
}

// LayersOf returns the layers of a topic on a broker; topic may be nil for the defaults alone.
func LayersOf(i *image.Image, broker int32, static map[string]string, topic *image.Topic) Layers {
	layers := Layers{Broker: i.BrokerConfigs(broker), Default: i.DefaultConfigs(), Static: static, image: i}
	layers.policy = i.Policy()
	if topic != nil {
		layers.Topic, layers.topic = topic.Configs, topic
	}
	return layers
}

// Value is a value with the name and the layer that it was found under.
type Value struct {
	Name   string
	Value  string // in the unit of Name
	Source Source
}

// Entry is a resolved config.
type Entry struct {
	Definition *Definition
	Value      string // in the unit of the definition
	Unset      bool   // there is no value
	Source     Source
	Candidates []Value // the values of all layers, the effective one first
}

// ResolveTopic finds the value of a topic config.
func (l Layers) ResolveTopic(d *Definition) Entry { return l.resolve(d, l.Topic, SourceTopic) }

// ResolveGroup finds the value of a group config.
func (l Layers) ResolveGroup(d *Definition) Entry { return l.resolve(d, l.Group, SourceGroup) }

// resolve finds the value of a config among those that a resource has itself and those of the broker.
func (l Layers) resolve(d *Definition, own map[string]string, source Source) Entry {
	var candidates []Value
	if value, set := own[d.Name]; set {
		candidates = append(candidates, Value{d.Name, tidy(d.Type, value), source})
	}
	candidates = l.brokerValues(d.Type, d.Synonyms, candidates)
	entry := Entry{Definition: d, Value: d.Default, Unset: d.NoDefault, Source: SourceDefault}
	if len(candidates) > 0 && candidates[0].Source != SourceDefault {
		first := candidates[0]
		entry.Value, entry.Unset, entry.Source = first.Value, false, first.Source
		if first.Source != source {
			entry.Value = fromUnit(first.Value, factorOf(d.Synonyms, first.Name))
		}
	}
	entry.Candidates = candidates
	return entry
}

// ResolveBroker finds the value of a broker config. A config that is set in another unit only, such as
// log.retention.ms beside log.retention.hours, is unset itself and lists the other as a candidate.
func (l Layers) ResolveBroker(d *Definition) Entry {
	names := d.Synonyms
	if len(names) == 0 {
		names = []Synonym{{Name: d.Name}}
	}
	entry := Entry{Definition: d, Value: d.Default, Unset: d.NoDefault, Source: SourceDefault}
	entry.Candidates = l.brokerValues(d.Type, names, nil)
	for _, candidate := range entry.Candidates {
		if candidate.Name == d.Name {
			entry.Value, entry.Unset, entry.Source = candidate.Value, false, candidate.Source
			break
		}
	}
	return entry
}

// brokerValues appends the values of the broker layers under any of the names, and the defaults.
func (l Layers) brokerValues(t Type, names []Synonym, found []Value) []Value {
	layers := []struct {
		values map[string]string
		source Source
	}{{l.Broker, SourceBroker}, {l.Default, SourceDefaultBroker}, {l.Static, SourceStatic}}
	for _, layer := range layers {
		for _, synonym := range names {
			value, set := layer.values[synonym.Name]
			if layer.source == SourceStatic {
				value, set = l.static(synonym.Name)
			}
			if !set && synonym.Name == MinInsyncReplicas && layer.source == SourceDefaultBroker {
				value, set = l.clusterMinInsync(), true
			}
			if set {
				found = append(found, Value{synonym.Name, tidy(t, value), layer.source})
			}
		}
	}
	for i, synonym := range names { // other units' defaults are listed only if the first name is
		first := func(v Value) bool { return v.Name == names[0].Name }
		d := Broker.Lookup(synonym.Name)
		if d != nil && !d.NoDefault && (i == 0 || slices.ContainsFunc(found, first)) {
			found = append(found, Value{d.Name, d.Default, SourceDefault})
		}
	}
	return found
}

// clusterMinInsync returns the min.insync.replicas of a cluster in which it was never altered. It is
// reported as a cluster-wide dynamic default, as in Kafka, so that tools that compare two clusters see no
// difference.
func (l Layers) clusterMinInsync() string {
	if value, set := l.static(MinInsyncReplicas); set {
		return value
	}
	return Broker.Lookup(MinInsyncReplicas).Default
}

func factorOf(synonyms []Synonym, name string) int64 {
	for _, synonym := range synonyms {
		if synonym.Name == name {
			return synonym.Factor
		}
	}
	return 0
}

// TopicValue returns the value of a topic config, "" when it has none.
func (l Layers) TopicValue(name string) string {
	return strings.TrimSpace(l.ResolveTopic(Topic.Lookup(name)).Value)
}

// BrokerValue returns the value of a broker config, "" when it has none.
func (l Layers) BrokerValue(name string) string {
	return strings.TrimSpace(l.ResolveBroker(Broker.Lookup(name)).Value)
}

// BrokerInt returns the value of an integer broker config. Values are checked when they are set, so one
// that is no number is a bug.
func (l Layers) BrokerInt(name string) int64 { return mustInteger(name, l.BrokerValue(name)) }

// BrokerFloat is BrokerInt for fractions.
func (l Layers) BrokerFloat(name string) float64 { return mustFloat(name, l.BrokerValue(name)) }

// BrokerBool returns the value of a boolean broker config.
func (l Layers) BrokerBool(name string) bool { return strings.EqualFold(l.BrokerValue(name), "true") }

func (l Layers) groupInt(name string) int64 { return mustInteger(name, l.groupValue(name)) }

func (l Layers) groupValue(name string) string {
	return strings.TrimSpace(l.ResolveGroup(Group.Lookup(name)).Value)
}

func (l Layers) topicInt(name string) int64 { return mustInteger(name, l.TopicValue(name)) }

func mustInteger(name, value string) int64 {
	number, err := strconv.ParseInt(value, 10, 64)
	if err != nil {
		panic("BUG: got " + name + "=" + value + ", want a number")
	}
	return number
}

// mustFloat is mustInteger for fractions.
func mustFloat(name, value string) float64 {
	number, err := strconv.ParseFloat(value, 64)
	if err != nil {
		panic("BUG: got " + name + "=" + value + ", want a number")
	}
	return number
}
