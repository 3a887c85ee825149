package jq

import (
	"fmt"
	"strings"

	"github.com/itchyny/gojq"
)

// userPrefix is put before the name of each function that an expression defines or calls. Only the library
// defines such names, so a function of gojq that is not listed here cannot be reached.
const userPrefix = "user_"

// builtins lists functions of gojq by the cost that is charged before they run. Those without a cost consist
// of instructions, or keep no memory and pass over their input at most once.
var builtins = map[string]string{
	"": `empty not type length utf8bytelength select(f) has(f) in(f) first last first(f)
		last(f) nth(f;g) limit(f;g) skip(f;g) isempty(f) any(f;g) all(f;g) range(f) range(f;g) range(f;g;h)
		recurse(f) recurse(f;g) while(f;g) until(f;g) repeat(f) arrays objects iterables booleans numbers strings
		nulls values scalars finites normals toboolean startswith(f) endswith(f) ltrimstr(f) rtrimstr(f)
		trimstr(f) ltrim rtrim trim abs floor ceil round trunc fabs sqrt pow(f;g) log log2 log10 exp exp2 exp10
		infinite nan isinfinite isnan isnormal now gmtime mktime todate todateiso8601`,
	"_shallow":       `keys reverse to_entries map(f) any all any(f) all(f)`,
	"_linear":        `add flatten flatten($a) from_entries implode ascii_downcase ascii_upcase`,
	"_escaping":      `tojson format($a) error error($a) fromdate fromdateiso8601 strptime($a)`,
	"_stringifying":  `tostring`,
	"_pairwise":      `contains($a) inside($a) join($a)`,
	"_characterwise": `explode split($a) index($a) rindex($a) indices($a)`,
	"_ordering":      `sort unique min max`,
	"_numeric":       `tonumber`,
	"_dating":        `strftime($a)`,
	"_descending":    `getpath($a)`,
	"_matching":      `test($a) test($a;$b) match($a) capture($a)`,
	"_matchingAll":   `match($a;$b) capture($a;$b) scan($a) scan($a;$b) splits($a) splits($a;$b) split($a;$b)`,
}

// composed defines the functions that have to pay in the middle of their work.
var composed = []string{
	`nth($a): nth($a | _indexing)`,
	`recurse: recurse(_shallow | .[]?)`,
	`path(f): path(f) | _shallow`,
	`paths: path(recurse(_shallow | .[]?)) | _shallow | select(length > 0)`,
	`paths(f): path(recurse(_shallow | .[]?) | select(f)) | _shallow | select(length > 0)`,
	`keys_unsorted: _shallow | keys`,
	`add(f): [f] | _linear | add`,
	`with_entries(f): _shallow | to_entries | map(f) | _linear | from_entries`,
	`fromjson: _parsing | fromjson | _linear`,
	`IN(f): . as $a | any(f as $b | _comparing($a; $b) | _mixed($a; $b) == _mixed($b; $a); .)`,
	`IN(f; g): any(g as $b | f as $a | _comparing($a; $b) | _mixed($a; $b) == _mixed($b; $a); .)`,
	`_repetition(f; g): g as $b | f as $a | _multiplying($a; $b) | $a * $b`,
	`sort_by(f): _shallow | _sort_by(map([f]) | _ordering)`,
	`group_by(f): _shallow | _group_by(map([f]) | _ordering)`,
	`unique_by(f): _shallow | _unique_by(map([f]) | _ordering)`,
	`min_by(f): _shallow | _min_by(map([f]) | _ordering)`,
	`max_by(f): _shallow | _max_by(map([f]) | _ordering)`,
	`sub($a; f): . as $text | _matching($a) | sub($a; f | _linear($text))`,
	`sub($a; f; $b): . as $text | _matchingAll($a) | sub($a; f | _linear($text); $b)`,
	`gsub($a; f): . as $text | _matchingAll($a) | gsub($a; f | _linear($text))`,
	`gsub($a; f; $b): . as $text | _matchingAll($a) | gsub($a; f | _linear($text); $b)`,
}

// operatorCosts has the operators that become calls. The others only direct the flow, or are assignments.
var operatorCosts = map[gojq.Operator]string{
	gojq.OpAdd: "_adding", gojq.OpSub: "_subtracting", gojq.OpMul: "_multiplying", gojq.OpDiv: "_dividing",
	gojq.OpMod: "_adding", gojq.OpEq: "_comparing", gojq.OpNe: "_comparing", gojq.OpGt: "_comparing",
	gojq.OpLt: "_comparing", gojq.OpGe: "_comparing", gojq.OpLe: "_comparing",
}

func operatorName(operator gojq.Operator) string { return fmt.Sprint("_operator", int(operator)) }

// The names under which rewritten expressions pay. They are no identifiers, so no parameter can hide them.
const (
	payIteration = "%iteration"
	payIndex     = "%index"
	payEntry     = "%entry"
)

// signature identifies a function.
type signature struct {
	name  string
	arity int
}

// newLibrary returns the definition of each available function, without "def" and userPrefix.
func newLibrary() map[signature]string {
	library := map[signature]string{}
	define := func(definition string) {
		head, _, _ := strings.Cut(definition, ":")
		name, parameters, hasParameters := strings.Cut(head, "(")
		key := signature{name: name}
		if hasParameters {
			key.arity = 1 + strings.Count(parameters, ";")
		}
		library[key] = definition
	}
	for payment, heads := range builtins {
		for head := range strings.FieldsSeq(heads) {
			switch values := strings.Index(head, "($"); {
			case payment == "":
				define(head + ": " + head)
			case values < 0:
				define(head + ": " + payment + " | " + head)
			default:
				define(head + ": " + payment + head[values:] + " | " + head)
			}
		}
	}
	for _, definition := range composed {
		define(definition)
	}
	for operator, payment := range operatorCosts {
		define(fmt.Sprintf("%s(f; g): g as $y | f as $x | %[2]s($x; $y) as $a | %[2]s($y; $x) as $b | "+
			"%s($a; $b) | $a %s $b", operatorName(operator), conversionOf(operator), payment, operator))
	}
	return library
}

// payments returns the functions that charge a cost to m. Each passes its input on.
func payments(m *meter, p *patterns) (options []gojq.CompilerOption) {
	const maxArguments = 2
	for name, estimate := range map[string]cost{
		"_shallow": shallow, "_linear": linear, "_escaping": escaping, "_stringifying": stringifying,
		"_pairwise": pairwise, "_characterwise": characterwise, "_ordering": ordering, "_parsing": parsing,
		"_numeric": numeric, "_dating": dating, "_indexing": indexing, "_descending": descending,
		"_matching": p.matching, "_matchingAll": p.matchingAll, "_comparing": comparing, "_adding": adding,
		"_subtracting": subtracting, "_multiplying": multiplying, "_dividing": dividing,
		payIteration: shallow, payIndex: indexing, payEntry: entering,
	} {
		options = append(options, gojq.WithFunction(name, 0, maxArguments, func(input any, args []any) any {
			if err := m.charge(estimate(m, input, args)); err != nil {
				return err
			}
			return input
		}))
	}
	return options
}

// converters returns the functions that convert the operands of operators.
func converters() (options []gojq.CompilerOption) {
	for name, convert := range conversions {
		options = append(options, gojq.WithFunction(name, 2, 2, func(_ any, operands []any) any {
			return convert(operands[0], operands[1])
		}))
	}
	return options
}
