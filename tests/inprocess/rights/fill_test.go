package rights

import (
	"reflect"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// request returns a request about the things of the scene: fields get them by their names, each list has one
// element, and everything else is as kmsg has it by default. Fields that the version lacks are not sent.
func (s *scene) request(key kmsg.Key, version int16) kmsg.Request {
	r := kmsg.RequestForKey(key.Int16())
	s.fill(reflect.ValueOf(r))
	r.SetVersion(version)
	return r
}

// fill completes a structure behind a pointer.
func (s *scene) fill(pointer reflect.Value) {
	if d, ok := pointer.Interface().(interface{ Default() }); ok {
		d.Default()
	}
	v := pointer.Elem()
	for i := range v.NumField() {
		field, name := v.Field(i), v.Type().Field(i).Name
		if !field.CanSet() || name == "UnknownTags" {
			continue
		}
		switch field.Kind() {
		case reflect.String:
			field.SetString(s.named(name))
		case reflect.Array:
			if strings.Contains(name, "TopicID") {
				field.Set(reflect.ValueOf(s.id))
			}
		case reflect.Slice:
			s.fillList(field, name)
		}
	}
}

// fillList gives a list one element, and leaves bytes alone.
func (s *scene) fillList(list reflect.Value, name string) {
	element := list.Type().Elem()
	one := reflect.New(element)
	switch element.Kind() {
	case reflect.Struct:
		s.fill(one)
	case reflect.String:
		one.Elem().SetString(s.named(name))
	case reflect.Int32:
		if strings.Contains(name, "Replicas") {
			one.Elem().SetInt(nodeID)
		}
	default:
		return
	}
	list.Set(reflect.Append(reflect.MakeSlice(list.Type(), 0, 1), one.Elem()))
}

// named returns the thing of the scene that a field is about, "" for none.
func (s *scene) named(field string) string {
	switch {
	case strings.Contains(field, "TransactionalID"):
		return s.transaction
	case strings.Contains(field, "Topic"):
		return s.topic
	case strings.Contains(field, "Group"), strings.Contains(field, "CoordinatorKey"):
		return s.group
	}
	return ""
}
