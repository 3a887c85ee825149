package kafkaconfig

import (
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/chronik-go/chronik/protocol"
)

// Names of the configs of client metrics.
const (
	ReportedMetrics = "metrics"
	ReportInterval  = "interval.ms"
	ReportingMatch  = "match"
)

// ClientMetrics holds the configs of a client metrics subscription (KIP-714).
var ClientMetrics = newTable([]Definition{
	{
		Name: ReportedMetrics, Type: List,
		Doc: "Beginnings of the names of metrics that clients report; * stands for all metrics.",
	},
	{
		Name: ReportInterval, Type: Int, Default: "300000", accept: between(100, 3600000),
		Doc: "How often they report.",
	},
	{
		Name: ReportingMatch, Type: List, accept: matchers,
		Doc: "Which clients are asked: attributes with regular expressions, such as client_id=billing-.*, all of " +
			"which have to match. Empty: all clients.",
	},
})

// ClientAttributes lists the attributes by which the match config of a subscription can select clients.
var ClientAttributes = []string{
	"client_instance_id", "client_id", "client_software_name", "client_software_version",
	"client_source_address",
}

// ValidateClientMetrics checks all configs that a subscription would have, as ValidateTopic does. The codes
// are those of Kafka: INVALID_REQUEST for what does not exist and for intervals out of bounds, else
// INVALID_CONFIG.
func ValidateClientMetrics(configs, has map[string]string) error {
	for _, name := range changed(configs, has) {
		definition := ClientMetrics.Lookup(name)
		if definition == nil {
			return protocol.Errorf(protocol.InvalidRequest, "Unknown client metrics configuration: %s", name)
		}
		if reason := definition.Check(configs[name]); reason != "" {
			code := protocol.InvalidConfig
			if name == ReportInterval && definition.checkType(configs[name]) == "" {
				code = protocol.InvalidRequest
			}
			return &protocol.Error{Code: code, Message: reason}
		}
	}
	return nil
}

// matchers refuses lists with an element that is no matcher. An empty one may be half of an expression with
// a comma.
func matchers(value string) string {
	if value == "" {
		return ""
	}
	for element := range strings.SplitSeq(value, ",") {
		if reason := matcher(strings.TrimSpace(element)); reason != "" {
			return reason
		}
	}
	return ""
}

// matcher refuses what is not an attribute with a regular expression.
func matcher(element string) string {
	name, _, err := splitMatcher(element)
	switch {
	case name == "":
		return "Illegal client matching pattern: " + element
	case !slices.Contains(ClientAttributes, name):
		return "Illegal client matching pattern: " + element + ". Known are " + strings.Join(ClientAttributes, ", ")
	case err != nil:
		return "Illegal client matching pattern: " + err.Error()
	}
	return ""
}

// splitMatcher returns the attribute and the expression, which has to match all of its value. Without
// exactly one "=" the name is empty.
func splitMatcher(element string) (name string, expression *regexp.Regexp, err error) {
	name, text, found := strings.Cut(element, "=")
	if !found || text == "" || strings.Contains(text, "=") {
		return "", nil, nil
	}
	expression, err = regexp.Compile("^(?:" + strings.TrimSpace(text) + ")$")
	return strings.TrimSpace(name), expression, err
}

// ResolveClientMetrics finds the value of a config of client metrics. No other layer has one.
func ResolveClientMetrics(configs map[string]string, d *Definition) Entry {
	return Layers{}.resolve(d, configs, SourceClientMetrics)
}

// Report is a parsed client metrics subscription.
type Report struct {
	Metrics  []string // prefixes of metric names
	Interval time.Duration
	match    map[string]*regexp.Regexp // by attribute
}

// ReportOf reads the configs of a subscription.
func ReportOf(configs map[string]string) Report {
	value := func(name string) string { return ResolveClientMetrics(configs, ClientMetrics.Lookup(name)).Value }
	r := Report{
		Metrics:  Elements(value(ReportedMetrics)),
		Interval: time.Duration(mustInteger(ReportInterval, value(ReportInterval))) * time.Millisecond,
		match:    map[string]*regexp.Regexp{},
	}
	for _, element := range Elements(value(ReportingMatch)) {
		name, expression, err := splitMatcher(element)
		if err != nil { // it was checked when it was set
			panic("BUG: got " + element + ", want a regular expression")
		}
		r.match[name] = expression
	}
	return r
}

// Matches reports whether the subscription applies to a client with these attributes.
func (r *Report) Matches(attributes map[string]string) bool {
	for name, expression := range r.match {
		if !expression.MatchString(attributes[name]) {
			return false
		}
	}
	return true
}
