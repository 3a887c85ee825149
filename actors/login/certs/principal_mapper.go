package certs

import (
	"crypto/x509"
	"errors"
	"fmt"
	"strings"

	"github.com/chronik-go/chronik/actors/login/namerule"
)

// Anonymous is the principal of a client without a certificate.
const Anonymous = "User:ANONYMOUS"

// PrincipalMapper maps certificate subjects to principals. A nil PrincipalMapper uses the distinguished name
// unchanged.
type PrincipalMapper struct{ rules []namerule.Rule }

// ParsePrincipalRules parses rules in the syntax of Kafka's ssl.principal.mapping.rules: DEFAULT takes the
// distinguished name as it is, and RULE:pattern/replacement/ replaces it if the pattern matches all of it;
// an L or U at the end makes the result lower or upper case. Commas separate the rules, of which the first
// that matches applies. A slash in a rule is written \/. An empty text means DEFAULT.
func ParsePrincipalRules(text string) (*PrincipalMapper, error) {
	names := &PrincipalMapper{}
	for rest := strings.TrimSpace(text); rest != ""; {
		one, after, err := parseRule(rest)
		if err != nil {
			return nil, fmt.Errorf("rule %d: %w", len(names.rules)+1, err)
		}
		if one != nil {
			names.rules = append(names.rules, *one)
		}
		rest = after
	}
	if len(names.rules) == 0 {
		names.rules = []namerule.Rule{{}}
	}
	return names, nil
}

// parseRule reads one rule and the comma behind it. It returns nil for an empty one.
func parseRule(text string) (*namerule.Rule, string, error) {
	body, isRule := strings.CutPrefix(text, "RULE:")
	if !isRule {
		word, rest, _ := strings.Cut(text, ",")
		switch strings.TrimSpace(word) {
		case "":
			return nil, strings.TrimSpace(rest), nil
		case "DEFAULT":
			return &namerule.Rule{}, strings.TrimSpace(rest), nil
		}
		return nil, "", fmt.Errorf("%q is neither DEFAULT nor RULE:pattern/replacement/", strings.TrimSpace(word))
	}
	pattern, body, complete := cutSlash(body)
	replacement, rest, also := cutSlash(body)
	if !complete || !also {
		return nil, "", fmt.Errorf("%q needs two slashes: RULE:pattern/replacement/", text)
	}
	one, err := namerule.New(pattern, replacement)
	if err != nil {
		return nil, "", err
	}
	if rest != "" && (rest[0] == 'L' || rest[0] == 'U') {
		one.LetterCase, rest = rest[0], rest[1:]
	}
	after, rest, _ := strings.Cut(rest, ",")
	if after = strings.TrimSpace(after); after != "" {
		return nil, "", fmt.Errorf("%q behind RULE:%s/%s/ is neither L nor U", after, pattern, replacement)
	}
	return one, strings.TrimSpace(rest), nil
}

// cutSlash cuts at the first slash that is not escaped.
func cutSlash(text string) (before, after string, found bool) {
	for i := 0; i < len(text); i++ {
		switch text[i] {
		case '\\':
			i++
		case '/':
			return text[:i], text[i+1:], true
		}
	}
	return text, "", false
}

// Principal returns the principal of a client certificate, such as "User:ann", or Anonymous for nil. After
// an error, for example when no rule matches, the client must be rejected.
func (n *PrincipalMapper) Principal(certificate *x509.Certificate) (string, error) {
	if certificate == nil {
		return Anonymous, nil
	}
	name, err := distinguishedName(certificate.RawSubject)
	if err != nil {
		return "", err
	}
	if name, err = n.apply(name); err != nil {
		return "", err
	}
	return "User:" + name, nil
}

func (n *PrincipalMapper) apply(name string) (string, error) {
	if n == nil {
		return name, nil
	}
	for i := range n.rules {
		if result, fits := n.rules[i].Apply(name); fits {
			return result, nil
		}
	}
	return "", errors.New("no rule for the names of certificates fits " + name)
}
