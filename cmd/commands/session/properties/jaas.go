package properties

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

var (
	jaasModule = regexp.MustCompile(`^[\w.]*?(\w+)\s+(?i:required|requisite|sufficient|optional)\b`)
	jaasOption = regexp.MustCompile(
		`^\s*([\w.-]+)\s*=\s*(?:"((?:\\.|[^"\\])*)"|'((?:\\.|[^'\\])*)'|([^\s;"']+))`)
	jaasEscape = regexp.MustCompile(`\\(.)`)

	errJAAS = errors.New(`has to be one login module, like: ScramLoginModule required username="NAME" ` +
		`password="PASSWORD"; a line that continues ends with a backslash`)
)

// parseJAAS returns the options of the login module in sasl.jaas.config, which may be empty.
func parseJAAS(text string) (*File, error) {
	options := &File{values: map[string]string{}, used: map[string]bool{}}
	if text == "" {
		return options, nil
	}
	match := jaasModule.FindStringSubmatch(text)
	if match == nil {
		return nil, errJAAS
	}
	if !slices.Contains([]string{"PlainLoginModule", "ScramLoginModule", "OAuthBearerLoginModule"}, match[1]) {
		return nil, fmt.Errorf("has the login module %s, which is not supported", match[1])
	}
	for {
		text = text[len(match[0]):]
		if match = jaasOption.FindStringSubmatch(text); match == nil {
			break
		}
		options.values[strings.ToLower(match[1])] = jaasEscape.ReplaceAllString(cmp.Or(match[2:]...), "$1")
	}
	if strings.TrimSpace(text) != ";" {
		return nil, errJAAS
	}
	return options, nil
}
