package catalog

import (
	"fmt"

	"github.com/chronik-go/chronik/internal/schema"
)

// maxQuotedSchema is how many characters of the earlier schema a refusal quotes.
const maxQuotedSchema = 1000

// comparison is the key of a cached compatibility check.
type comparison struct {
	level   schema.Level
	earlier *Definition
}

// Check returns the reasons why the subject's compatibility level would refuse the proposal as a new version.
func (c *Catalog) Check(p *Proposal) ([]string, error) {
	n, err := c.prepare(p, false)
	if err != nil {
		return nil, err
	}
	return n.checkHistory(), nil
}

// CheckAgainst compares the proposal with one version only. Every valid schema is compatible with the Latest
// version of a subject that has none.
func (c *Catalog) CheckAgainst(p *Proposal, number int32) ([]string, error) {
	v := c.find(p.Subject, number, Live)
	if v == nil && number != Latest {
		return nil, versionNotFound(number)
	}
	n, err := c.prepare(p, false)
	if err != nil {
		return nil, err
	}
	if reasons := n.checkReservedFields(); len(reasons) > 0 || v == nil || !n.sharesGroup(v) {
		return reasons, nil
	}
	return n.check(v), nil
}

// checkHistory returns the reasons that concern reserved fields, or else the newest incompatible version.
func (n *candidate) checkHistory() []string {
	if reasons := n.checkReservedFields(); len(reasons) > 0 {
		return reasons
	}
	for v := range n.catalog.live.newestFirst(n.Subject) {
		if !n.sharesGroup(v) {
			continue
		}
		if reasons := n.check(v); len(reasons) > 0 || !n.config.Level.IsTransitive() {
			return reasons
		}
	}
	return nil
}

func (n *candidate) sharesGroup(v *Version) bool {
	group := n.config.CompatibilityGroup
	return group == nil || *group == "" ||
		v.Contract().Property(*group) == n.definition.Contract().Property(*group)
}

func (n *candidate) check(v *Version) (reasons []string) {
	level := n.config.Level
	if level == schema.None {
		return nil
	}
	verdict, found := n.verdicts[comparison{level, v.Definition}]
	if !found {
		earlier, err := n.catalog.parse(v)
		if err != nil {
			return []string{fmt.Sprintf("version %d cannot be compared, because it is invalid: %v", v.Number, err)}
		}
		verdict = level.Check(n.parsed(), earlier)
		n.verdicts[comparison{level, v.Definition}] = verdict
	}
	for _, reason := range verdict {
		reasons = append(reasons, fmt.Sprintf("version %d, %s: %s", v.Number, level, reason))
	}
	if len(reasons) == 0 {
		return nil
	}
	// Confluent's registry ends its messages with these entries.
	text := "'" + v.Text() + "'"
	if len(v.Text()) > maxQuotedSchema {
		text = fmt.Sprintf("<truncated> '%.*s...'", maxQuotedSchema, v.Text())
	}
	return append(reasons, fmt.Sprintf("{oldSchemaVersion: %d}", v.Number), "{oldSchema: "+text+"}",
		fmt.Sprintf("{compatibility: '%s'}", level))
}
