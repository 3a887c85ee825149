package namerule

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/chronik-go/chronik/internal/lazy"
)

var (
	kerberosSyntax = lazy.Regexp(`^RULE:\[(?<count>\d+):(?<format>[^\]]*)\](?<filter>\([^)]*\))?` +
		`(?<s>s/(?<from>[^/]*)/(?<to>[^/]*)/(?<all>g)?)?/?(?<case>[LU])?$`)
	parameter = lazy.Regexp(`\$\d*`)
)

// KerberosRules map Kerberos principals to users.
type KerberosRules []kerberosRule

// kerberosRule is RULE:[components:format](filter)s/pattern/replacement/g. The zero value is DEFAULT.
type kerberosRule struct {
	components   int
	format       string
	filter       *Rule // nil: all names
	substitution *Rule // nil: none
	limit        int   // of Rule.substitute
	letterCase   byte
}

// ParseKerberos reads rules that commas separate. As in Kafka, a rule cannot contain a comma. An empty text
// means DEFAULT.
func ParseKerberos(text string) (rules KerberosRules, err error) {
	if strings.TrimSpace(text) == "" {
		return KerberosRules{{}}, nil
	}
	for source := range strings.SplitSeq(text, ",") {
		var rule kerberosRule
		if source = strings.TrimSpace(source); source != "DEFAULT" {
			if err := rule.parse(source); err != nil {
				return nil, fmt.Errorf("rule %d: %w", len(rules)+1, err)
			}
		}
		rules = append(rules, rule)
	}
	return rules, nil
}

// parse also refuses the mistakes that Kafka notices only when a client logs in.
func (r *kerberosRule) parse(source string) (err error) {
	match := kerberosSyntax().FindStringSubmatch(source)
	if match == nil {
		return fmt.Errorf("%q is neither DEFAULT nor RULE:[N:FORMAT](PATTERN)s/PATTERN/REPLACEMENT/", source)
	}
	part := func(name string) string { return match[kerberosSyntax().SubexpIndex(name)] }
	r.format, r.limit = part("format"), 1
	if r.components, _ = strconv.Atoi(part("count")); r.components != 1 && r.components != 2 {
		return fmt.Errorf("%q matches nobody, since a principal has one or two components", source)
	}
	for _, reference := range parameter().FindAllString(r.format, -1) {
		if n, err := strconv.Atoi(reference[1:]); err != nil || n > r.components {
			return fmt.Errorf("%q has %s, which is none of $0 to $%d", source, reference, r.components)
		}
	}
	if filter := part("filter"); filter != "" {
		if r.filter, err = New(filter[1:len(filter)-1], ""); err != nil {
			return err
		}
	}
	if part("all") != "" {
		r.limit = -1
	}
	if letter := part("case"); letter != "" {
		r.letterCase = letter[0]
	}
	if part("s") == "" {
		return nil
	}
	r.substitution, err = New(part("from"), part("to"))
	isStray := func(p replacementPart) bool { return p.stray }
	if err == nil && slices.ContainsFunc(r.substitution.replacement, isStray) {
		return fmt.Errorf("the replacement %q refers to a group that the pattern lacks", part("to"))
	}
	return err
}

// User returns the result of the first rule that applies to a principal. DEFAULT applies only to
// defaultRealm, and gives the first component. After an error, the client must be refused.
func (rules KerberosRules) User(components []string, realm, defaultRealm string) (string, error) {
	parameters := append([]string{realm}, components...)
	if len(components) == 0 || len(components) > 2 || slices.ContainsFunc(parameters, isNotSimple) {
		return "", errors.New("is neither NAME@REALM nor NAME/HOST@REALM")
	}
	for _, rule := range rules {
		user, applies := components[0], realm == defaultRealm
		if rule.components > 0 {
			user, applies = rule.apply(parameters)
		}
		if applies && isNotSimple(user) {
			return "", fmt.Errorf("is mapped to %.100q, which is empty or has a / or an @", user)
		}
		if applies {
			return user, nil
		}
	}
	return "", errors.New("matches no rule")
}

func isNotSimple(name string) bool { return name == "" || strings.ContainsAny(name, "/@") }

// apply takes the realm, followed by the components.
func (r *kerberosRule) apply(parameters []string) (user string, applies bool) {
	if len(parameters)-1 != r.components {
		return "", false
	}
	user = parameter().ReplaceAllStringFunc(r.format, func(reference string) string {
		n, _ := strconv.Atoi(reference[1:]) // parse has checked it.
		return parameters[n]
	})
	if r.filter != nil && !r.filter.whole.MatchString(user) {
		return "", false
	}
	if r.substitution != nil {
		user = r.substitution.substitute(user, r.limit)
	}
	return inCase(user, r.letterCase), true
}
