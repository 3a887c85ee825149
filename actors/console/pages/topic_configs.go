package pages

import "github.com/chronik-go/chronik/actors/adminclient/topics"

type configRow struct {
	Key     string  `json:"key"`
	Value   string  `json:"value"`
	Default *string `json:"default"`
	Set     bool    `json:"set"`
}

// Meaning is the value with its unit.
func (c configRow) Meaning() string { return topics.Readable(c.Key, c.Value) }

// DefaultMeaning is what would hold without the topic's own value.
func (c configRow) DefaultMeaning() string {
	if c.Default == nil {
		return unknown
	}
	return topics.Readable(c.Key, *c.Default)
}

// Source says whether the value is set on the topic.
func (c configRow) Source() string {
	if c.Set {
		return "topic"
	}
	return "default"
}

func configColumns() []column[configRow] {
	source := textColumn("source", "Source", configRow.Source).byDefault()
	source.descending = true // The configs that are set on the topic come first.
	return []column[configRow]{
		textColumn("name", "Config", func(c configRow) string { return c.Key }),
		textColumn("value", "Value", configRow.Meaning),
		textColumn("default", "Default", configRow.DefaultMeaning),
		source,
	}
}

func showTopicConfigs(v *pageRequest) (any, error) {
	t, err := v.topic(withoutGroups)
	if err != nil {
		return nil, err
	}
	v.topicTabs(t.Name, configsTab)
	t.ConfigList = listOf(v, t.Configs, func(c configRow) string { return c.Key }, configColumns()...)
	return t, nil
}
