package pages

import "github.com/chronik-go/chronik/internal/adminclient/topics"

func configColumns() []column[topics.Config] {
	source := textColumn("source", "Source", topics.Config.Source).byDefault()
	source.descending = true // The configs that are set on the topic come first.
	return []column[topics.Config]{
		textColumn("name", "Config", func(c topics.Config) string { return c.Key }),
		textColumn("value", "Value", topics.Config.Meaning),
		textColumn("default", "Default", func(c topics.Config) string { return c.DefaultMeaning(unknown) }),
		source,
	}
}

func showTopicConfigs(v *pageRequest) (any, error) {
	t, err := v.topic(withoutGroups)
	if err != nil {
		return nil, err
	}
	v.topicTabs(t.Name, configsTab)
	configs := listOf(v, t.Configs, func(c topics.Config) string { return c.Key }, configColumns()...)
	return &topicShown{
		topicRow: topicRow{Summary: t.Summary}, Configs: t.Configs, ConfigList: configs,
		Undeletable: v.whyUndeletable(t.Name),
	}, nil
}
