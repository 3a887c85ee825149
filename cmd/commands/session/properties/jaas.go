package properties

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/chronik-go/chronik/internal/lazy"
)

var (
	jaasModule = lazy.Regexp(`^[\w.]*?(\w+)\s+(?i:required|requisite|sufficient|optional)\b`)
	jaasOption = lazy.Regexp(
		`^\s*([\w.-]+)\s*=\s*(?:"((?:\\.|[^"\\])*)"|'((?:\\.|[^'\\])*)'|([^\s;"']+))`)
	jaasEscape = lazy.Regexp(`\\(.)`)
	// jaasComment matches quoted texts too, within which no comment begins.
	jaasComment = lazy.Regexp(`"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|//.*|/\*(?s:.*?)\*/`)
	jaasSection = lazy.Regexp(`^"?([\w.-]+)"?\s*\{\s*`)

	errJAAS = errors.New(`has to be one login module, like: ScramLoginModule required username="NAME" ` +
		`password="PASSWORD"; a line that continues ends with a backslash`)
)

// LoginModule is an entry of a JAAS configuration. Class is the name of its class without the package.
type LoginModule struct {
	Class   string
	Options map[string]string
}

// ParseLoginModule reads the value of sasl.jaas.config.
func ParseLoginModule(text string) (LoginModule, error) {
	module, rest, err := cutLoginModule(text)
	if rest != "" {
		err = errJAAS
	}
	return module, err
}

// ParseJAASFile returns the login modules of each section of a JAAS file, by its name in lower case.
func ParseJAASFile(text string) (map[string][]LoginModule, error) {
	text = jaasComment().ReplaceAllStringFunc(text, func(match string) string {
		if match[0] == '/' {
			return " "
		}
		return match
	})
	sections := map[string][]LoginModule{}
	for text = strings.TrimSpace(text); text != ""; text = strings.TrimLeft(text[1:], "; \t\r\n") {
		match := jaasSection().FindStringSubmatch(text)
		if match == nil {
			return nil, errors.New("has to consist of sections, such as KafkaServer { ... }")
		}
		name := strings.ToLower(match[1])
		for text = text[len(match[0]):]; !strings.HasPrefix(text, "}"); {
			module, rest, err := cutLoginModule(text)
			if err != nil {
				return nil, fmt.Errorf("the section %s has a malformed login module, or no end", match[1])
			}
			sections[name], text = append(sections[name], module), rest
		}
	}
	return sections, nil
}

func cutLoginModule(text string) (module LoginModule, rest string, err error) {
	match := jaasModule().FindStringSubmatch(text)
	if match == nil {
		return module, "", errJAAS
	}
	module = LoginModule{Class: match[1], Options: map[string]string{}}
	for {
		text = text[len(match[0]):]
		if match = jaasOption().FindStringSubmatch(text); match == nil {
			break
		}
		module.Options[match[1]] = jaasEscape().ReplaceAllString(cmp.Or(match[2:]...), "$1")
	}
	rest, ended := strings.CutPrefix(strings.TrimSpace(text), ";")
	if !ended {
		return module, "", errJAAS
	}
	return module, strings.TrimSpace(rest), nil
}

// Check returns an error unless the module is for PLAIN, SCRAM or OAUTHBEARER.
func (m LoginModule) Check() error {
	if !slices.Contains([]string{"PlainLoginModule", "ScramLoginModule", "OAuthBearerLoginModule"}, m.Class) {
		return fmt.Errorf("has the login module %s, which is not supported", m.Class)
	}
	return nil
}

// parseJAAS returns the options of the login module in a client's sasl.jaas.config, which may be empty.
func parseJAAS(text string) (*File, error) {
	options := New(map[string]string{})
	if text == "" {
		return options, nil
	}
	module, err := ParseLoginModule(text)
	if module.Class != "" {
		err = cmp.Or(module.Check(), err)
	}
	for name, value := range module.Options {
		options.values[strings.ToLower(name)] = value
	}
	return options, err
}
