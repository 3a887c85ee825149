package pages

import (
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/sr"

	"github.com/chronik-go/chronik/actors/console"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/internal/schema/serde"
)

func addSchemaPages() {
	add(page{name: "schemas", path: "/schemas", title: "Schemas", place: 3, show: showSubjects})
	add(page{name: "schemas", path: "/topics/{topic}" + schemasTab, show: showTopicSubjects})
	add(page{name: "schema_subject", path: "/schemas/subjects/{subject}", show: showSubject})
	add(page{name: "schema_diff", path: "/schemas/subjects/{subject}/diff", show: showSchemaDiff})
	add(page{name: "schema_id", path: "/schemas/ids/{id}", show: showSchemaID})
	add(page{
		name: "schema_add", path: addSchemaPath, title: "Add a schema", show: showSchemaForm,
		does: map[string]action{"add": {change: addSchema, then: toAddedSchema, back: toSchemaForm}},
	})
}

// subjectsShown is a table of all subjects, or of those that belong to Topic.
type subjectsShown struct {
	NoRegistry   bool
	External     string // The URL of the registry, unless it is the built-in one.
	Topic        string
	ValueSubject string // The usual subject for the values of Topic.
	List         list[subjectRow]
}

// subjectRow has details only if it is on the page that is shown.
type subjectRow struct {
	Name          string
	Latest        *versionRow
	Compatibility string
	Topic         string
}

func showSubjects(v *pageRequest) (any, error) { return v.subjectTable("") }

func showTopicSubjects(v *pageRequest) (any, error) {
	t, err := v.topic(withoutGroups)
	if err != nil {
		return nil, err
	}
	v.topicTabs(t.Name, schemasTab)
	return v.subjectTable(t.Name)
}

// subjectTable lists the subjects of a topic, or all subjects if topic is empty. It requests the names of all
// of them, but the details of one page only.
func (v *pageRequest) subjectTable(topic string) (*subjectsShown, error) {
	shown := &subjectsShown{Topic: topic}
	switch name := v.registryName(); name {
	case console.NoRegistry:
		shown.NoRegistry = true
		return shown, nil
	case console.BuiltInRegistry:
	default:
		shown.External = name
	}
	shown.ValueSubject = v.subjectPrefix(topic) + "value"
	client, err := v.registry()
	if err != nil {
		return nil, err
	}
	names, err := v.subjectNames(client, topic)
	if err != nil {
		return nil, serde.Explain(err)
	}
	rows := make([]subjectRow, len(names))
	for i, name := range names {
		rows[i].Name = name
	}
	name := func(row subjectRow) string { return row.Name }
	columns := []column[subjectRow]{
		textColumn("name", "Subject", name).byDefault(), plainColumn[subjectRow]("Format"),
		plainNumberColumn[subjectRow]("Latest version"), plainNumberColumn[subjectRow]("ID"),
		plainColumn[subjectRow]("Compatibility"),
	}
	if topic == "" {
		columns = append(columns, plainColumn[subjectRow]("Topic"))
	}
	shown.List = listOf(v, rows, name, columns...)
	fillRows(v, shown.List.Rows, func(row *subjectRow) error { return v.fillSubject(client, row) })
	return shown, nil
}

func (v *pageRequest) subjectNames(client *sr.Client, topic string) ([]string, error) {
	if topic == "" {
		return client.Subjects(v.ctx)
	}
	names, err := client.Subjects(sr.WithParams(v.ctx, sr.SubjectPrefix(v.subjectPrefix(topic))))
	return slices.DeleteFunc(names, func(name string) bool { return v.topicOfSubject(name) != topic }), err
}

// subjectPrefix returns the beginning of the subjects that are named after a topic.
func (v *pageRequest) subjectPrefix(topic string) string {
	return serde.Qualify(console.SchemaValidation(v.host.Env.Image().Topic(topic)).Context, topic+"-")
}

func (v *pageRequest) fillSubject(client *sr.Client, row *subjectRow) (err error) {
	row.Topic = v.topicOfSubject(row.Name)
	if v.maySubject(acl.Read, row.Name) {
		latest := versionRow{Version: serde.Latest}
		if err := v.fillVersion(client, row.Name, &latest); err != nil {
			return err
		}
		row.Latest = &latest
	}
	row.Compatibility, err = v.compatibility(client, row.Name)
	return err
}

// topicOfSubject returns the topic after which a subject is named, or "" if the user can see no such topic.
// The names are TOPIC-key, TOPIC-value and TOPIC-RECORD. Unless the topic's configs name that last strategy,
// RECORD is recognized by the dot of its namespace.
func (v *pageRequest) topicOfSubject(subject string) string {
	schemaContext := serde.ContextOf(subject)
	name := strings.TrimPrefix(subject, serde.Qualify(schemaContext, ""))
	hyphen := strings.LastIndexByte(name, '-')
	topic := v.host.Env.Image().Topic(name[:max(hyphen, 0)])
	if topic == nil {
		return ""
	}
	const byRecord = kafkaconfig.TopicRecordNameStrategy
	configs, suffix := console.SchemaValidation(topic), name[hyphen+1:]
	named := suffix == "key" || suffix == "value" || strings.Contains(suffix, ".") ||
		configs.Key.Strategy == byRecord || configs.Value.Strategy == byRecord
	if named && configs.Context == schemaContext && v.host.May(v.who, acl.Describe, acl.Topic(topic.Name)) {
		return topic.Name
	}
	return ""
}
