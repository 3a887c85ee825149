package pages

import (
	"slices"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/ops/mirror/api"
)

func addMirrorPages() {
	const every = 3 * time.Second
	add(page{name: "mirrors", path: "/mirrors", title: "Mirrors", place: 5, every: every, show: showMirrors})
	add(page{name: "mirror", path: "/mirrors/{mirror}", every: every, show: showMirror})
	add(page{name: "mirror_topic", path: "/mirrors/{mirror}/{topic}", every: every, show: showMirroredTopic})
}

// mirrorMood returns the CSS class for the state of a mirror, or of a topic or partition in it.
func mirrorMood(state api.State) string {
	switch state {
	case api.Current, api.Promoted:
		return "good"
	case api.Failed, api.Unknown:
		return "bad"
	}
	return "odd"
}

// progressColumns are the columns of the template "progress". The least advanced state sorts first.
func progressColumns[T any](of func(T) api.Progress) []column[T] {
	rank := func(row T) int { return slices.Index(api.States, of(row).State) }
	return []column[T]{
		numberColumn("state", "State", rank).ascending().left(),
		optionalColumn("lag", "Lag", func(row T) *int64 { return of(row).Lag }),
		optionalColumn("age", "Age", func(row T) *float64 { return of(row).Age }),
	}
}

type mirrorsShown struct {
	List     list[api.Mirror]
	Problems []string
}

func showMirrors(v *pageRequest) (any, error) {
	type row = api.Mirror
	status, err := v.node(v.host.NodeID).Mirrors(v.ctx, "")
	if err != nil {
		return nil, err
	}
	shown := &mirrorsShown{List: tableOf(v, "mirrors", status.Mirrors, slices.Concat([]column[row]{
		textColumn("name", "Mirror", func(m row) string { return m.Settings.Name }).byDefault(),
		textColumn("source", "Source", func(m row) string { return strings.Join(m.Settings.Seeds, ",") }),
		numberColumn("topics", "Topics", func(m row) int { return len(m.Topics) }),
	}, progressColumns(func(m row) api.Progress { return m.Progress }))...)}
	for _, mirror := range status.Mirrors {
		shown.Problems = append(shown.Problems, sentencesOf(mirror.Problems...)...)
	}
	return shown, nil
}

// mirror returns the mirror that the URL names. It asks for all, since the admin API refuses an unknown name
// with the status that it gives to any failure.
func (v *pageRequest) mirror() (*api.Mirror, error) {
	status, err := v.node(v.host.NodeID).Mirrors(v.ctx, "")
	if err != nil {
		return nil, err
	}
	for i := range status.Mirrors {
		if status.Mirrors[i].Settings.Name == v.value("mirror") {
			return &status.Mirrors[i], nil
		}
	}
	return nil, notFound("There is no mirror %s.", v.value("mirror"))
}

type mirrorShown struct {
	*api.Mirror
	Sentences []string // These are the problems.
	List      list[api.Topic]
}

func showMirror(v *pageRequest) (any, error) {
	type row = api.Topic
	mirror, err := v.mirror()
	if err != nil {
		return nil, err
	}
	v.title = "Mirror " + mirror.Settings.Name
	name := func(t row) string { return t.Name }
	return &mirrorShown{mirror, sentencesOf(mirror.Problems...), listOf(v, mirror.Topics, name, slices.Concat(
		[]column[row]{
			textColumn("name", "Topic", name).byDefault(),
			numberColumn("partitions", "Partitions", func(t row) int { return len(t.Partitions) }),
		},
		progressColumns(func(t row) api.Progress { return t.Progress }),
		[]column[row]{plainColumn[row]("Note")},
	)...)}, nil
}

type mirroredTopicShown struct {
	api.Topic
	Mirror string
	List   list[api.Partition]
}

func showMirroredTopic(v *pageRequest) (any, error) {
	type row = api.Partition
	mirror, err := v.mirror()
	if err != nil {
		return nil, err
	}
	at := slices.IndexFunc(mirror.Topics, func(t api.Topic) bool { return t.Name == v.value("topic") })
	if at < 0 {
		return nil, notFound("Mirror %s has no topic %s.", mirror.Settings.Name, v.value("topic"))
	}
	topic := mirror.Topics[at]
	v.title = topic.Name
	partitions := tableOf(v, "partitions", topic.Partitions, slices.Concat(
		[]column[row]{
			numberColumn("partition", "Partition", func(p row) int32 { return p.Index }).ascending().byDefault(),
		},
		progressColumns(func(p row) api.Progress { return p.Progress }),
		[]column[row]{
			plainNumberColumn[row]("Leader"), plainNumberColumn[row]("End offset"),
			plainNumberColumn[row]("Fork offset"), plainColumn[row]("Note"),
		},
	)...)
	return &mirroredTopicShown{topic, mirror.Settings.Name, partitions}, nil
}
