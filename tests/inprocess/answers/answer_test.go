package answers

import (
	"fmt"
	"math"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
)

// Answers that have no fields.
const (
	closed = "closed" // the connection
	silent = "silent" // for patience
	fine   = "ok"     // everything is as kmsg has it by default
)

// unseen are fields that are not compared: words for people, and what only says which version it is.
var unseen = []string{"Version", "UnknownTags", "ErrorMessage", "Documentation", "ThrottleMillis"}

// changing are fields that differ from run to run. They stand as the name under which a value was kept, or as *.
var changing = []string{
	"Host", "ClientHost", "Port", "ClusterID", "ControllerID", "TopicID", "MemberID", "LeaderID", "ProducerID", "SessionID", "LogDir",
	"Dir", "DirectoryID", "ReplicaDirectoryID", "IncarnationID", "LeaderEpoch",
}

// keys are fields that tell the elements of a list apart. Their order is that of a path.
var keys = []string{
	"ResourceType", "ResourceName", "Topic", "TopicID", "Partition", "Name", "Group", "Key", "ApiKey", "NodeID",
	"MemberID", "TransactionalID", "ReplicaID", "Principal", "Host", "Operation", "PermissionType", "User", "Entity",
}

// byDefault is the source of a config that nobody has set.
const byDefault = 5

// writer turns an answer into lines: one for each structure, with its path and those fields that are not as
// kmsg has them by default.
type writer struct {
	kept    values
	changes map[string]bool // fields, by name
	lines   []string
}

// changes returns the fields of an answer that differ from run to run.
func changes(answer any) map[string]bool {
	all := map[string]bool{}
	for _, name := range changing {
		all[name] = true
	}
	switch answer.(type) {
	case *kmsg.FindCoordinatorResponse:
		all["NodeID"] = true
	case *kmsg.FetchResponse:
		all["Epoch"] = true // of leaders; groups have others
	case *kmsg.DescribeACLsResponse, *kmsg.DeleteACLsResponse:
		all["Host"] = false // which the ACL is about
	}
	return all
}

func (w *writer) write(path string, v reflect.Value, omit []string) {
	normal := reflect.New(v.Type())
	setDefaults(normal)
	at := len(w.lines)
	w.lines = append(w.lines, path)
	for i := range v.NumField() {
		name, field := v.Type().Field(i).Name, v.Field(i)
		usual := normal.Elem().Field(i).Interface()
		if name == "ProducerID" {
			usual = batch.NoProducerID // 0 is one
		}
		if slices.Contains(unseen, name) || slices.Contains(omit, name) || reflect.DeepEqual(field.Interface(), usual) {
			continue
		}
		inner := strings.TrimPrefix(path+"."+name, ".")
		if field.Kind() == reflect.Pointer && field.Type().Elem().Kind() == reflect.Struct && !field.IsNil() {
			field = field.Elem()
		}
		switch records, isBytes := field.Interface().([]byte); {
		case isBytes && name == "RecordBatches":
			w.writeAll(inner, reflect.ValueOf(showBatches(records)))
		case field.Kind() == reflect.Struct:
			w.write(inner, field, nil)
		case field.Kind() == reflect.Slice && field.Type().Elem().Kind() == reflect.Struct && field.Len() > 0:
			w.writeAll(inner, field)
		default:
			w.lines[at] += " " + name + "=" + w.text(name, field)
		}
	}
	if w.lines[at] == path && len(w.lines) > at+1 { // what is in it says that it is there
		w.lines = slices.Delete(w.lines, at, at+1)
	} else {
		w.lines[at] = strings.TrimSpace(w.lines[at])
	}
}

// writeAll writes the elements of a list by their keys, whose order means nothing, or else by their numbers.
func (w *writer) writeAll(path string, list reflect.Value) {
	var elements [][]string
	keyed := true
	for i := range list.Len() {
		element := list.Index(i)
		if config, is := element.Interface().(kmsg.CreateTopicsResponseTopicConfig); is && config.Source == byDefault {
			continue // some forty in each answer; DescribeConfigs has them once
		}
		one, key, omit := &writer{kept: w.kept, changes: w.changes}, []string{}, []string{}
		for _, name := range keys {
			field := element.FieldByName(name)
			if !field.IsValid() || field.IsZero() && name != "Partition" || len(key) > 0 && w.changes[name] {
				continue
			}
			key, omit = append(key, w.text(name, field)), append(omit, name)
		}
		if len(key) == 0 {
			key, keyed = append(key, strconv.Itoa(i)), false
		}
		one.write(path+"["+strings.Join(key, " ")+"]", element, omit)
		elements = append(elements, one.lines)
	}
	if keyed {
		slices.SortFunc(elements, slices.Compare)
	}
	for _, lines := range elements {
		w.lines = append(w.lines, lines...)
	}
}

func (w *writer) text(name string, v reflect.Value) string {
	if v.Kind() == reflect.Pointer {
		if v.IsNil() {
			return "nil"
		}
		v = v.Elem()
	}
	switch {
	case name == "Entity":
		return entity(v)
	case w.changes[name] && !(v.CanInt() && v.Int() == -1): // which stands for none
		return w.named(name, v.Interface())
	case strings.HasSuffix(name, "ErrorCode"):
		return protocol.Code(v.Int()).String()
	case v.Kind() == reflect.Slice && v.Type().Elem().Kind() != reflect.Uint8:
		all := make([]string, v.Len())
		for i := range all {
			all[i] = w.text("", v.Index(i))
		}
		if name == "ISR" { // a set
			slices.Sort(all)
		}
		return "[" + strings.Join(all, " ") + "]"
	case v.Kind() == reflect.Int64 && math.Abs(float64(v.Int()-time.Now().UnixMilli())) < float64(time.Hour.Milliseconds()):
		return "now"
	}
	text := fmt.Sprint(v.Interface())
	if bytes, is := v.Interface().([]byte); is {
		text = string(bytes)
	}
	if quoted := strconv.Quote(text); text == "" || len(quoted) > len(text)+2 || strings.ContainsAny(text, " []") {
		return quoted
	}
	return text
}

// entity returns who has a quota, such as "client-id=any user=ann", with * for the default.
func entity(parts reflect.Value) string {
	var all []string
	for i := range parts.Len() {
		name := "*"
		if one := parts.Index(i).FieldByName("Name"); !one.IsNil() {
			name = one.Elem().String()
		}
		all = append(all, parts.Index(i).FieldByName("Type").String()+"="+name)
	}
	slices.Sort(all)
	return strings.Join(all, " ")
}

// named returns the name under which a value was kept, or a star.
func (w *writer) named(field string, value any) string {
	names := []string{"*"}
	for name, kept := range w.kept {
		if kept.field != "NodeID" && reflect.DeepEqual(kept.value, value) && lastWord(kept.field) == lastWord(field) {
			names = append(names, name)
		}
	}
	return slices.Max(names)
}

// lastWord tells ids from epochs and ports, which may be the same numbers.
func lastWord(field string) string {
	return field[max(0, strings.LastIndexFunc(field, unicode.IsUpper)):]
}

// describe returns the lines of an answer.
func describe(answer any, kept values) []string {
	if word, is := answer.(string); is {
		return []string{word}
	}
	w := &writer{kept: kept, changes: changes(answer)}
	w.write("", reflect.ValueOf(answer).Elem(), nil)
	if w.lines[0] == "" {
		w.lines = w.lines[1:]
	}
	if len(w.lines) == 0 {
		return []string{fine}
	}
	return w.lines
}
