package rules

import (
	"path"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image"
)

// Selection says which topics are copied. In a pattern, * matches any text and ? one character.
type Selection struct {
	topics, except patterns
}

// Select returns the selection of the topics that match one of topics, or of all if that is empty, without
// those that match one of except.
func Select(topics, except []string) Selection {
	return Selection{patternsOf(topics), patternsOf(except)}
}

// patterns keeps names apart from wildcards, since a mirror excepts each promoted topic by name.
type patterns struct {
	names     map[string]bool
	wildcards []string
}

func patternsOf(all []string) patterns {
	p := patterns{names: map[string]bool{}}
	for _, pattern := range all {
		if IsWildcard(pattern) {
			p.wildcards = append(p.wildcards, pattern)
		} else {
			p.names[pattern] = true
		}
	}
	return p
}

func (p patterns) isEmpty() bool { return len(p.names)+len(p.wildcards) == 0 }

func (p patterns) match(name string) bool {
	return p.names[name] || slices.ContainsFunc(p.wildcards, func(w string) bool { return Matches(name, w) })
}

// IsWildcard reports whether a pattern can match more than one name.
func IsWildcard(pattern string) bool { return strings.ContainsAny(pattern, "*?") }

var literalBrackets = strings.NewReplacer(`\`, `\\`, `[`, `\[`)

// Matches reports whether the name of a topic matches a pattern.
func Matches(name, pattern string) bool {
	matched, _ := path.Match(literalBrackets.Replace(pattern), name) // No escaped pattern is malformed.
	return matched
}

// Selects reports whether a topic with this name is meant.
func (s Selection) Selects(topic string) bool {
	return (s.topics.isEmpty() || s.topics.match(topic)) && !s.except.match(topic)
}

// SelectsACL reports whether an ACL can apply to a selected topic, existing or not, or is about no topic.
func (s Selection) SelectsACL(rule ACL) bool {
	switch {
	case rule.Kind != kmsg.ACLResourceTypeTopic || rule.isWildcard():
		return true
	case strings.HasPrefix(rule.Name, "/"): // The ACLs of subjects go with the topic of the schema registry.
		return s.Selects(image.SchemasTopic)
	case rule.Pattern != kmsg.ACLResourcePatternTypePrefixed:
		return s.Selects(rule.Name)
	}
	excepted := slices.ContainsFunc(s.except.wildcards, func(pattern string) bool {
		return strings.HasSuffix(pattern, "*") && Matches(rule.Name, pattern)
	})
	return !excepted && (s.topics.isEmpty() || s.topics.matchPrefix(rule.Name))
}

// matchPrefix reports whether a name with a prefix can match.
func (p patterns) matchPrefix(prefix string) bool {
	for name := range p.names {
		if strings.HasPrefix(name, prefix) {
			return true
		}
	}
	for _, pattern := range p.wildcards {
		for i := range len(pattern) {
			if Matches(prefix, pattern[:i+1]) {
				return true
			}
		}
	}
	return false
}
