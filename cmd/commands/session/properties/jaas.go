package properties

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/chronik-go/chronik/internal/lazy"
)

// KerberosModule is the class of the login module for GSSAPI.
const KerberosModule = "Krb5LoginModule"

var (
	// jaasToken follows java.io.StreamTokenizer, with which Java and Kafka read JAAS. A single slash begins a
	// comment too, and the end of a line ends a quoted text. It also takes words that Java refuses, such as 123.
	jaasToken = lazy.Regexp(`/\*(?s:.*?)(?:\*/|$)|/[^\r\n]*|([{};=])|([^\x00- /{};="']+)|` +
		`"((?:\\(?s:.)|[^"\\\r\n])*)"?|'((?:\\(?s:.)|[^'\\\r\n])*)'?`)
	jaasEscape = lazy.Regexp(`\\(?:[0-3][0-7]{2}|[0-7]{1,2}|(?s:.))`)
	jaasClass  = lazy.Regexp(`^(?:[\w$]+\.)*([\w$]+)$`)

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
	rest := tokenize(text)
	module, ok := rest.module()
	if !ok || len(rest) > 0 {
		return module, errJAAS
	}
	return module, nil
}

// ParseJAASFile returns the login modules of each section of a JAAS file, by its name in lower case.
func ParseJAASFile(text string) (map[string][]LoginModule, error) {
	sections := map[string][]LoginModule{}
	for rest := tokenize(text); len(rest) > 0; rest.take(";") {
		name, isText := rest.take("")
		if _, opens := rest.take("{"); !isText || !opens {
			return nil, errors.New("has to consist of sections, such as KafkaServer { ... }")
		}
		for _, ends := rest.take("}"); !ends; _, ends = rest.take("}") {
			module, ok := rest.module()
			if !ok {
				return nil, fmt.Errorf("the section %s has a malformed login module, or no end", name)
			}
			sections[strings.ToLower(name)] = append(sections[strings.ToLower(name)], module)
		}
	}
	return sections, nil
}

// token is a punctuation mark or, if that is empty, a word or a quoted text.
type token struct{ mark, text string }

type tokens []token

func tokenize(text string) (all tokens) {
	for _, match := range jaasToken().FindAllStringSubmatch(text, -1) {
		if match[0][0] != '/' {
			quoted := jaasEscape().ReplaceAllStringFunc(match[3]+match[4], unescape)
			all = append(all, token{match[1], match[2] + quoted})
		}
	}
	return all
}

// unescape knows octal numbers and C's letters, but no \u.
func unescape(escape string) string {
	if code, err := strconv.ParseUint(escape[1:], 8, 8); err == nil {
		return string(rune(code))
	}
	if i := strings.Index("abfnrtv", escape[1:]); i >= 0 {
		return "\a\b\f\n\r\t\v"[i : i+1]
	}
	return escape[1:]
}

// take removes the next token if it has a mark, and returns its text.
func (t *tokens) take(mark string) (text string, ok bool) {
	if ok = len(*t) > 0 && (*t)[0].mark == mark; ok {
		text, *t = (*t)[0].text, (*t)[1:]
	}
	return text, ok
}

// module takes CLASS FLAG NAME=VALUE... and a semicolon.
func (t *tokens) module() (module LoginModule, ok bool) {
	class, _ := t.take("")
	flag, _ := t.take("")
	match := jaasClass().FindStringSubmatch(class)
	flags := []string{"required", "requisite", "sufficient", "optional"}
	if match == nil || !slices.Contains(flags, strings.ToLower(flag)) {
		return module, false
	}
	module = LoginModule{Class: match[1], Options: map[string]string{}}
	for name, more := t.take(""); more; name, more = t.take("") {
		_, assigns := t.take("=")
		if module.Options[name], ok = t.take(""); !ok || !assigns {
			return module, false
		}
	}
	_, ok = t.take(";")
	return module, ok
}

// Check returns an error unless the module is for PLAIN, SCRAM, OAUTHBEARER or GSSAPI.
func (m LoginModule) Check() error {
	known := []string{"PlainLoginModule", "ScramLoginModule", "OAuthBearerLoginModule", KerberosModule}
	if !slices.Contains(known, m.Class) {
		return fmt.Errorf("has the login module %s, which is not supported", m.Class)
	}
	return nil
}

// parseJAAS returns the class and the options of the login module in a client's sasl.jaas.config, which may
// be empty.
func parseJAAS(text string) (class string, options *File, err error) {
	options = New(map[string]string{})
	if text == "" {
		return "", options, nil
	}
	module, err := ParseLoginModule(text)
	if module.Class != "" {
		err = cmp.Or(module.Check(), err)
	}
	for name, value := range module.Options {
		options.values[strings.ToLower(name)] = value
	}
	return module.Class, options, err
}
