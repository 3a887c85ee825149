package requestfault

import (
	"iter"
	"reflect"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Nearly all responses repeat the lists of their request, such as topics with their partitions, and have an
// error code for each entry. This file pairs those lists by the names of kmsg's fields. Reflection is slow,
// but it runs only while a fault is armed, and code for each API would have to follow every new version.

// list is a list of a response that has error codes, with the lists of the request that it answers.
type list struct {
	field   reflect.StructField
	sources []string // A dot separates the names of nested lists.
}

// renamed has the sources of the lists that are named differently in the request, by the type of an entry.
var renamed = map[reflect.Type][]string{
	reflect.TypeFor[kmsg.FindCoordinatorResponseCoordinator]():           {"CoordinatorKeys"},
	reflect.TypeFor[kmsg.DeleteTopicsResponseTopic]():                    {"TopicNames", "Topics"},
	reflect.TypeFor[kmsg.CreateACLsResponseResult]():                     {"Creations"},
	reflect.TypeFor[kmsg.DeleteACLsResponseResult]():                     {"Filters"},
	reflect.TypeFor[kmsg.AlterReplicaLogDirsResponseTopic]():             {"Dirs.Topics"},
	reflect.TypeFor[kmsg.DescribeUserSCRAMCredentialsResponseResult]():   {"Users"},
	reflect.TypeFor[kmsg.AlterUserSCRAMCredentialsResponseResult]():      {"Deletions", "Upsertions"},
	reflect.TypeFor[kmsg.UpdateFeaturesResponseResult]():                 {"FeatureUpdates"},
	reflect.TypeFor[kmsg.DescribeTransactionsResponseTransactionState](): {"TransactionalIDs"},
	reflect.TypeFor[kmsg.ShareGroupDescribeResponseGroup]():              {"GroupIDs"},
}

// identifiers are the fields that an entry of a response repeats from its request. An entry of a request that
// is only a string or a number belongs into the first of them that the response has.
var identifiers = []string{
	"Partition", "Topic", "TopicID", "Group", "GroupID", "Key", "TransactionalID", "ProducerID", "MemberID",
	"InstanceID", "ResourceType", "ResourceName", "Feature",
}

// unknowns are the numbers that Kafka sets to -1 beside an error code, unless that is their default anyway.
var unknowns = []string{"BaseOffset", "Offset", "LowWatermark", "StartOffset", "NodeID", "Port"}

func structOf(message any) reflect.Value { return reflect.ValueOf(message).Elem() }

// listsOf returns the lists of a response's struct that answer lists of a request's struct.
func listsOf(asked, answer reflect.Type) (lists []list) {
	if asked.Kind() != reflect.Struct {
		return nil
	}
	for field := range answer.Fields() {
		if field.Type.Kind() != reflect.Slice || !hasCode(field.Type.Elem()) {
			continue
		}
		if sources, is := renamed[field.Type.Elem()]; is {
			lists = append(lists, list{field, sources})
		} else if _, has := asked.FieldByName(field.Name); has {
			lists = append(lists, list{field, []string{field.Name}})
		}
	}
	return lists
}

// hasCode reports whether t is a struct with an error code at any depth.
func hasCode(t reflect.Type) bool {
	if t.Kind() != reflect.Struct {
		return false
	}
	for field := range t.Fields() {
		if field.Name == "ErrorCode" || field.Type.Kind() == reflect.Slice && hasCode(field.Type.Elem()) {
			return true
		}
	}
	return false
}

// entries iterates over the entries of a request's struct that the list answers.
func (l list) entries(asked reflect.Value) iter.Seq[reflect.Value] {
	return func(yield func(reflect.Value) bool) {
		for _, source := range l.sources {
			if !yieldEntries(asked, source, yield) {
				return
			}
		}
	}
}

func yieldEntries(asked reflect.Value, path string, yield func(reflect.Value) bool) bool {
	name, rest, nested := strings.Cut(path, ".")
	for _, entry := range asked.FieldByName(name).Seq2() {
		if nested && !yieldEntries(entry, rest, yield) || !nested && !yield(entry) {
			return false
		}
	}
	return true
}

// blank returns the entry of the response for an entry of the request, with only its identifiers set.
func (l list) blank(asked reflect.Value) reflect.Value {
	entry := reflect.New(l.field.Type.Elem())
	entry.Interface().(interface{ Default() }).Default()
	for _, name := range identifiers {
		field := entry.Elem().FieldByName(name)
		switch {
		case !field.IsValid():
		case asked.Kind() != reflect.Struct:
			assign(field, asked)
			return entry.Elem()
		case asked.FieldByName(name).IsValid():
			assign(field, asked.FieldByName(name))
		}
	}
	switch e := entry.Interface().(type) {
	case *kmsg.DescribeUserSCRAMCredentialsResponseResult:
		e.User = textOf(asked, "Name")
	case *kmsg.AlterUserSCRAMCredentialsResponseResult:
		e.User = textOf(asked, "Name")
	case *kmsg.AlterClientQuotasResponseEntry:
		for _, part := range asked.Interface().(kmsg.AlterClientQuotasRequestEntry).Entity {
			e.Entity = append(e.Entity, kmsg.AlterClientQuotasResponseEntryEntity(part))
		}
	}
	return entry.Elem()
}

// assign sets a field, which may be a nullable string where the value is a plain one.
func assign(field, value reflect.Value) {
	if field.Kind() == reflect.Pointer && value.Kind() == reflect.String {
		value = reflect.ValueOf(new(value.String()))
	}
	field.Set(value)
}

// textOf returns a string field of a struct, or "" if the field is absent or null.
func textOf(v reflect.Value, name string) string {
	if field := reflect.Indirect(v.FieldByName(name)); field.Kind() == reflect.String {
		return field.String()
	}
	return ""
}

// filters says to what a fault on an API can be limited.
type filters struct{ group, topic, partition bool }

func filtersOf(key kmsg.Key) filters {
	switch key {
	case kmsg.FindCoordinator:
		return filters{group: true}
	case kmsg.AlterReplicaLogDirs: // Its response is not grouped like its request.
		return filters{}
	}
	body := key.Request()
	asked := reflect.TypeOf(body).Elem()
	found := filters{group: hasField(asked, "Group") || hasField(asked, "GroupID")}
	found.add(asked, reflect.TypeOf(body.ResponseKind()).Elem())
	return found
}

func (f *filters) add(asked, answer reflect.Type) {
	for _, l := range listsOf(asked, answer) {
		entry := l.field.Type.Elem()
		isConfig := hasField(entry, "ResourceName")
		f.group = f.group || isConfig || hasField(entry, "Group") || hasField(entry, "GroupID")
		f.topic = f.topic || isConfig || hasField(entry, "Topic") || hasField(entry, "TopicID")
		f.partition = f.partition || hasField(entry, "Partition")
		source, _ := asked.FieldByName(l.sources[0])
		f.add(source.Type.Elem(), entry)
	}
}

func hasField(t reflect.Type, name string) bool {
	_, has := t.FieldByName(name)
	return has
}
