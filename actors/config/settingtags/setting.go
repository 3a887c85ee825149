package settingtags

import (
	"cmp"
	"reflect"
	"strconv"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/config"
)

// Setting is a config.Setting with the tags of its field.
type Setting struct {
	config.Setting
	Tag       reflect.StructTag
	Kafka     string // the name of the broker config, if there is one
	KafkaType string // such as int or long
	Inverted  bool   // The broker config says the opposite of the setting.
}

// All has the settings in the order of config.Settings. It must not be changed.
var All = read()

var kafkaTypes = map[reflect.Kind]string{
	reflect.Bool: "bool", reflect.String: "string",
	reflect.Int16: "short", reflect.Int32: "int", reflect.Int64: "long",
}

func read() (all []Setting) {
	fields := map[string]reflect.StructField{}
	addFields(fields, reflect.TypeFor[config.Config](), "")
	for _, setting := range config.Settings() {
		field := fields[setting.Key]
		name, option, _ := strings.Cut(field.Tag.Get("kafka"), ",")
		s := Setting{Setting: setting, Tag: field.Tag, Kafka: name, KafkaType: kafkaTypes[field.Type.Kind()]}
		if s.Inverted = option == "inverted"; !s.Inverted {
			s.KafkaType = cmp.Or(option, s.KafkaType)
		}
		all = append(all, s)
	}
	return all
}

// addFields adds the fields of a table, and of the tables in it, by their keys.
func addFields(fields map[string]reflect.StructField, table reflect.Type, prefix string) {
	for field := range table.Fields() {
		key := prefix + field.Tag.Get("toml")
		if fields[key] = field; field.IsExported() && field.Type.Kind() == reflect.Struct {
			addFields(fields, field.Type, key+".")
		}
	}
}

// ToKafka converts a valid value of the setting to that of its broker config. Unlimited becomes -1.
func (s Setting) ToKafka(value string) string {
	switch s.Kind {
	case "switch":
		return strconv.FormatBool(value == "true" != s.Inverted)
	case "size":
		size, _ := config.ParseSize(value) // The value is valid.
		return strconv.FormatInt(int64(size), 10)
	case "duration":
		duration, _ := config.ParseDuration(value) // The value is valid.
		if duration != config.Unlimited {
			duration /= Unit(s.Kafka)
		}
		return strconv.FormatInt(int64(duration), 10)
	}
	return value
}

var units = map[string]time.Duration{
	"days": 24 * time.Hour, "hours": time.Hour, "minutes": time.Minute, "seconds": time.Second,
}

// Unit returns the unit of a duration that has a name of Kafka, such as a minute for log.retention.minutes.
func Unit(name string) time.Duration {
	return cmp.Or(units[name[strings.LastIndex(name, ".")+1:]], time.Millisecond)
}
