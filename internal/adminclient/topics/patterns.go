package topics

import (
	"context"
	"errors"
	"fmt"
	"math"
	"path"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/show"
)

// maxNameBytes is what Kafka allows the name of a topic to have, in bytes.
const maxNameBytes = 249

// maxStringBytes is the maximum length of a string in the Kafka protocol. A broker closes the connection if
// it gets a longer one.
const maxStringBytes = math.MaxInt16

// checkLength refuses what cannot be the name of a topic before it is sent.
func checkLength(names []string) error {
	for _, name := range names {
		if len(name) > maxNameBytes {
			return ops.Misuse("%s is too long: names of topics have %d characters at most",
				quoted(name), maxNameBytes)
		}
	}
	return nil
}

// quoted makes a name ready for an error or a note.
func quoted(name string) string { return `"` + show.Cut(show.Text(name), maxNameBytes) + `"` }

// isPattern reports whether a word stands for several topics. No name of a topic has such characters.
func isPattern(word string) bool { return strings.ContainsAny(word, "*?[") }

// matchTopics returns the topics that match names or patterns such as orders-*, sorted and without
// duplicates. No words select all topics. Internal topics must be named in full unless internal is set.
func matchTopics(
	ctx context.Context, client *kadm.Client, words []string, internal bool,
) ([]kadm.TopicDetail, error) {
	if err := checkLength(words); err != nil {
		return nil, err
	}
	if slices.Contains(words, "") {
		return nil, ops.Misuse("the name of a topic is empty")
	}
	asked := words
	if slices.ContainsFunc(words, isPattern) {
		asked = nil // what matches can only be told from all
	}
	found, err := client.ListTopicsWithInternal(ctx, asked...)
	if err != nil {
		return nil, named(asked, err)
	}
	var problems []error
	chosen := map[string]bool{}
	for _, word := range words {
		problems = append(problems, choose(found, word, internal, chosen))
	}
	if err := errors.Join(problems...); err != nil {
		return nil, err
	}
	var topics []kadm.TopicDetail
	for _, one := range found.Sorted() {
		if chosen[one.Topic] || len(words) == 0 && (internal || !one.IsInternal) {
			topics = append(topics, one)
		}
	}
	return topics, nil
}

// Expand replaces the patterns among words by the names of the topics that they match, sorted. It fails for a
// pattern that matches none, but does not look up plain names.
func Expand(ctx context.Context, client *kadm.Client, words []string) ([]string, error) {
	names := slices.DeleteFunc(slices.Clone(words), isPattern)
	if len(names) < len(words) {
		patterns := slices.DeleteFunc(slices.Clone(words), func(word string) bool { return !isPattern(word) })
		found, err := matchTopics(ctx, client, patterns, false)
		if err != nil {
			return nil, err
		}
		names = append(names, namesOf(found)...)
	}
	slices.Sort(names)
	return slices.Compact(names), nil
}

// choose marks the topics that one word means.
func choose(found kadm.TopicDetails, word string, internal bool, chosen map[string]bool) error {
	if !isPattern(word) {
		one, there := found[word]
		switch {
		case !there || errors.Is(one.Err, kerr.UnknownTopicOrPartition):
			return fmt.Errorf("there is no topic %s; topic list shows which there are", quoted(word))
		case one.Err != nil && len(one.Partitions) == 0:
			return fmt.Errorf("topic %s: %w", quoted(word), one.Err)
		}
		chosen[word] = true
		return nil
	}
	some := false
	for name, one := range found {
		matches, err := path.Match(word, name)
		if err != nil {
			return ops.Misuse("%s is no pattern: * stands for any characters, ? for one, [ab] for a or b",
				quoted(word))
		}
		if matches && (internal || !one.IsInternal) {
			chosen[name], some = true, true
		}
	}
	if !some {
		return fmt.Errorf("no topic matches %s; topic list shows which there are", quoted(word))
	}
	return nil
}

// named adds the topics that were asked for to an error that does not say which it is about.
func named(names []string, err error) error {
	if len(names) == 0 {
		return err
	}
	quotes := make([]string, len(names))
	for i, name := range names {
		quotes[i] = quoted(name)
	}
	return fmt.Errorf("%s: %w", show.Cut(strings.Join(quotes, ", "), 2*maxNameBytes), err)
}

// namesOf returns the names of topics.
func namesOf(topics []kadm.TopicDetail) []string {
	names := make([]string, len(topics))
	for i, one := range topics {
		names[i] = one.Topic
	}
	return names
}
