package namerule

import (
	"errors"
	"fmt"
	"regexp"
	"regexp/syntax"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/cases"
	"golang.org/x/text/language"
)

// Rule is a pattern with its replacement. The zero value matches every name and keeps it.
type Rule struct {
	LetterCase byte // 'L' or 'U': the case of the result; 0: as it is

	whole       *regexp.Regexp // the pattern, anchored at both ends
	inside      *regexp.Regexp // the pattern, unanchored
	behind      *regexp.Regexp // the pattern, anchored behind the first character
	replacement []replacementPart
}

// replacementPart is a literal text or, if that is empty, a reference to a capture group.
type replacementPart struct {
	text  string
	group int
	stray bool // The text is the $ of a reference to a group that the pattern lacks.
}

// New compiles a rule. The error names what is wrong with it, or what Go's patterns lack.
func New(pattern, replacement string) (*Rule, error) {
	if strings.Contains(pattern, "&&") {
		return nil, fmt.Errorf("the pattern %q intersects characters with &&, which is not supported", pattern)
	}
	inside, err := regexp.Compile(pattern)
	if err != nil {
		reason := err.Error()
		if wrong, ok := errors.AsType[*syntax.Error](err); ok {
			reason = fmt.Sprintf("%s: %s", wrong.Code, wrong.Expr)
		}
		return nil, fmt.Errorf("the pattern %q cannot be used: %s; "+
			"what looks ahead or behind, or refers back to a group, is not supported", pattern, reason)
	}
	parts, err := parseReplacement(replacement, inside)
	if err != nil {
		return nil, err
	}
	if _, err := regexp.Compile(`(?:` + pattern + `)`); err != nil {
		pattern += `\E` // a quotation may go on to the end, but more follows below
	}
	whole, err := regexp.Compile(`\A(?:` + pattern + `)\z`)
	if err != nil {
		return nil, fmt.Errorf("the pattern %q is too complicated", inside)
	}
	behind, err := regexp.Compile(`\A(?s:.)(?:` + pattern + `)`)
	if err != nil {
		return nil, fmt.Errorf("the pattern %q is too complicated", inside)
	}
	return &Rule{whole: whole, inside: inside, behind: behind, replacement: parts}, nil
}

// parseReplacement reads text with references such as $1 and ${name}. A backslash takes away the meaning of
// the next character. A number takes as many digits as there are groups for; without any, Kafka takes it for
// text.
func parseReplacement(text string, pattern *regexp.Regexp) ([]replacementPart, error) {
	var parts []replacementPart
	groups := pattern.NumSubexp()
	for i := 0; i < len(text); i++ {
		switch {
		case text[i] == '\\':
			if i++; i == len(text) {
				return nil, fmt.Errorf("the replacement %q ends with a backslash", text)
			}
			parts = append(parts, replacementPart{text: text[i : i+1]})
		case text[i] != '$':
			parts = append(parts, replacementPart{text: text[i : i+1]})
		case i+1 < len(text) && isDigit(text[i+1]):
			group, length := reference(text[i+1:], groups)
			switch {
			case group <= groups:
				parts = append(parts, replacementPart{group: group})
				i += length
			case groups == 0:
				return nil, fmt.Errorf("the replacement %q refers to a group, but the pattern has none", text)
			default:
				parts = append(parts, replacementPart{text: "$", stray: true})
			}
		default:
			name, _, closed := strings.Cut(strings.TrimPrefix(text[i:], "${"), "}")
			group := pattern.SubexpIndex(name)
			if !closed || group < 0 {
				return nil, fmt.Errorf("the replacement %q has a $ without a group; write \\$ for the character", text)
			}
			parts = append(parts, replacementPart{group: group})
			i += len("${") + len(name)
		}
	}
	return parts, nil
}

func isDigit(c byte) bool { return '0' <= c && c <= '9' }

// reference returns the group that the digits name, and how many of them it takes.
func reference(digits string, groups int) (group, length int) {
	group, length = int(digits[0]-'0'), 1
	for length < len(digits) && isDigit(digits[length]) && group*10+int(digits[length]-'0') <= groups {
		group = group*10 + int(digits[length]-'0')
		length++
	}
	return group, length
}

// Apply returns the mapped name if the rule matches. Like Kafka, it first checks that the pattern matches
// the whole name, and then replaces every match. So .* is replaced twice, the second time for the empty
// string at the end.
func (r *Rule) Apply(name string) (string, bool) {
	if r.whole == nil {
		return name, true
	}
	if !r.whole.MatchString(name) {
		return "", false
	}
	return inCase(r.substitute(name, -1), r.LetterCase), true
}

// substitute replaces the first match if limit is 1, and all matches if it is -1.
func (r *Rule) substitute(name string, limit int) string {
	var b strings.Builder
	done := 0
	for _, at := range r.inside.FindAllStringSubmatchIndex(name, limit) {
		b.WriteString(name[done:at[0]])
		r.replace(&b, name, at)
		if done = at[1]; limit < 0 && at[0] < at[1] {
			// Unlike Java, package regexp leaves out an empty match right behind another one.
			_, size := utf8.DecodeLastRuneInString(name[:done])
			rest := name[done-size:]
			if behind := r.behind.FindStringSubmatchIndex(rest); behind != nil && behind[1] == size {
				behind[0] = size
				r.replace(&b, rest, behind)
			}
		}
	}
	b.WriteString(name[done:])
	return b.String()
}

func (r *Rule) replace(b *strings.Builder, name string, at []int) {
	for _, one := range r.replacement {
		if one.text != "" {
			b.WriteString(one.text)
		} else if from := at[2*one.group]; from >= 0 { // else the group took no part
			b.WriteString(name[from:at[2*one.group+1]])
		}
	}
}

// inCase changes the case by the rules of Unicode, where ß has two letters in upper case.
func inCase(name string, letterCase byte) string {
	switch letterCase {
	case 'L':
		return cases.Lower(language.English).String(name)
	case 'U':
		return cases.Upper(language.English).String(name)
	}
	return name
}
