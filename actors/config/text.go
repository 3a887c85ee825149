package config

import (
	"fmt"
	"strings"
	"unicode"
)

// Texts contain invisible characters: the carriage return of an env file that was saved on Windows, blanks,
// the quotes that docker --env-file passes on, a direction mark that was copied along with a path. With them
// a path would name another, empty folder. So every source goes through clean.

var quotePairs = []string{`""`, "''", "“”", "„“", "””", "‘’", "«»"}

// clean returns a value without invisible characters around it and without quotes around the whole.
func clean(text string) string {
	text = trim(text)
	for _, pair := range quotePairs {
		quotes := []rune(pair)
		inner, opened := strings.CutPrefix(text, string(quotes[0]))
		inner, closed := strings.CutSuffix(inner, string(quotes[1]))
		if opened && closed && !strings.ContainsRune(inner, quotes[0]) {
			return trim(inner)
		}
	}
	return text
}

func trim(text string) string { return strings.TrimFunc(text, invisible) }

func invisible(r rune) bool {
	return unicode.IsSpace(r) || unicode.Is(unicode.Cf, r) || unicode.IsControl(r)
}

// check rejects a value that has a control character or an unbalanced quote.
func check(text string) error {
	for _, r := range text {
		if unicode.IsControl(r) {
			return fmt.Errorf("%q contains an invisible character, %U; type it again", text, r)
		}
	}
	for _, quote := range []string{`"`, "'"} {
		if strings.Count(text, quote) == 1 && (strings.HasPrefix(text, quote) || strings.HasSuffix(text, quote)) {
			return fmt.Errorf("%q has a quote on only one side", text)
		}
	}
	return nil
}

// expandPath expands a leading ~ to home, and rejects other prefixes that only a shell would expand. A
// directory that really has such a name can be written with a leading ./.
func expandPath(text, home string) (string, error) {
	literal := fmt.Sprintf("write the whole path, or ./%s for a folder of that name", text)
	switch {
	case text == "~" || strings.HasPrefix(text, "~/"):
		if home == "" {
			return "", fmt.Errorf("%q is the home directory, and HOME is not set; %s", text, literal)
		}
		return home + text[1:], nil
	case strings.HasPrefix(text, "~"):
		return "", fmt.Errorf("%q is the home directory of another user; %s", text, literal)
	case strings.HasPrefix(text, "$"), strings.HasPrefix(text, "%"):
		return "", fmt.Errorf("%q: variables are not expanded here; %s", text, literal)
	case strings.HasPrefix(text, "file:"):
		return "", fmt.Errorf("%q is not a path; leave out the word before the colon", text)
	}
	return text, nil
}

// variable returns the cleaned value of an environment variable. It ignores invisible characters around the
// name, such as the BOM that Windows puts at the start of an env file.
func variable(environ []string, name string) string {
	for _, pair := range environ {
		if key, value, found := strings.Cut(pair, "="); found && trim(key) == name {
			return clean(value)
		}
	}
	return ""
}

// Variable returns the value of the variable name in environ, or "" if it is not set. It strips the
// surrounding blanks and quotes that env files often leave in a value.
func Variable(environ []string, name string) string { return variable(environ, name) }
