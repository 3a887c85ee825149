package jq

import (
	"errors"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/itchyny/gojq"
	"github.com/twmb/franz-go/pkg/kgo"
)

// testLimits leave the verdict to the budget, and not to the clock.
var testLimits = Limits{Bytes: 4 << 20, Time: time.Hour}

const order = `{"id":12345678901234567891,"price":1.10,"customer":{"name":"Zo\u00eb","tier":2},"at":"2026-12-24T10:30:00Z",
	"items":[{"sku":"b-2","n":3},{"sku":"a-1","n":1}],"tags":["x","y"],"nested":"{\"a\":1}"}`

func recordOf(value string) *kgo.Record {
	return &kgo.Record{
		Topic: "orders", Partition: 1, Offset: 7, Timestamp: time.UnixMilli(5), Key: []byte("ann"), Value: []byte(value),
		Headers: []kgo.RecordHeader{{Key: "trace", Value: []byte("abc")}},
	}
}

func mustCompile(t testing.TB, options Options) *Program {
	t.Helper()
	options.Limits = testLimits
	program, err := Compile(options)
	if err != nil {
		t.Fatalf("%+v: %v", options, err)
	}
	return program
}

func cellFor(t *testing.T, source, value string) Cell {
	t.Helper()
	_, cells, _ := mustCompile(t, Options{Columns: []string{"(" + source + ")"}}).Evaluate(recordOf(value), Decoded{}, Decoded{})
	return cells[0]
}

func TestConditions(t *testing.T) {
	for _, test := range []struct{ condition, value, want string }{
		{`.customer.tier == 2`, order, "true"},
		{`.customer.tier == 2`, "\ufeff" + order + "\r\n", "true"},
		{`.customer.name == "Zoë"`, order, "true"},
		{`.id == 12345678901234567891`, order, "true"},
		{`.id == 12345678901234567890`, order, "false"},
		{`.missing`, order, "false"},
		{`.items[].n == 1`, order, "true"},
		{`select(.price > 2)`, order, "false"},
		{`[$key, $headers.trace, $topic, $partition, $offset, $timestamp] == ["ann", "abc", "orders", 1, 7, 5]`, order, "true"},
		{`($key | startswith("a")) and $headers["trace"] == "abc"`, "no JSON", "true"},
		{`.a`, "no JSON", "not JSON"},
		{`.a? == 1`, "no JSON", "false"},
		{`.a?.b, .c`, "no JSON", "expected an object"},
		{`.a < .b and .a == 9 and .b - .a == 1.5 and .a + 1 == 10`, `{"a":"009","b":" 10.5"}`, "true"},
		{`.a == .b`, `{"a":"007","b":"7"}`, "false"},
		{`.a + .b == "12"`, `{"a":"1","b":"2"}`, "true"},
		{`.a > 100`, `{"a":""}`, "false"},
		{`.a > 100`, `{"a":"n/a"}`, "not a number"},
		{`.at < "2026-12-24 11:00" and .at < "2026-12-24T10:30:00.5Z" and .at > "2026-12-24T11:00:00+01:00"`, order, "true"},
		{`.a`, "", "not JSON"},
		{`.a`, `{"a":1}{"a":1}`, "not JSON"},
		{`.a.b`, `{"a":1}`, "expected an object"},
		{`.a`, `{"a":` + strings.Repeat("9", maxDigits+1) + `}`, "digits"},
		{`.[0]`, strings.Repeat("[", 2000) + strings.Repeat("]", 2000), "nested"},
		{`.[0]`, "[" + strings.Repeat("{},", 100_000) + "1]", "limit"},
	} {
		matches, _, err := mustCompile(t, Options{Conditions: []string{test.condition}}).
			Evaluate(recordOf(test.value), Decoded{}, Decoded{})
		if got := fmt.Sprint(matches); err == nil && got != test.want || err != nil && !strings.Contains(err.Error(), test.want) {
			t.Errorf("%s on %.40q: got %t, %v, want %s", test.condition, test.value, matches, err, test.want)
		}
	}
}

func TestColumns(t *testing.T) {
	program := mustCompile(t, Options{Columns: []string{
		`.id, .price, count = .items | length, .customer.name`, `"\(.tags | join(",")),)", .items[].n, .id[0], $offset, .none`,
	}})
	_, cells, _ := program.Evaluate(recordOf("stored"), Decoded{}, Decoded{JSON: []byte(order)})
	var got []string
	for i, cell := range cells {
		got = append(got, fmt.Sprintf("%s:%s:%t", program.Titles()[i], cell.Text, cell.Err != nil))
	}
	want := []string{
		"id:12345678901234567891:false", "price:1.10:false", "count:2:false", "customer.name:Zoë:false",
		`"\(.tags | join(",")),)":x,y,):false`, ".items[].n:[3,1]:false", ".id[0]:null:true", "offset:7:false", "none:null:false",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestWhatIsRefusedAtOnce(t *testing.T) {
	for _, source := range []string{
		``, `.a ==`, `env`, `$ENV.HOME`, `{$ENV}`, `input`, `inputs`, `input_filename`, `$__loc__`, `halt`, `debug`, `localtime`,
		`import "a" as a; .`, `include "a"; .`, `"a" | modulemeta`, `.[1e8] = 1`, `.a |= 1`, `.a += 1`, `setpath([1e8]; 1)`,
		`_multiply("a"; 1e9)`, `(def transpose: .; .), transpose`, `test(.a)`, `test("a"; .b)`, `test("\(.)")`, `test("(")`,
		`test("a{1000}b{1000}")`, `def f: .;`, strings.Repeat("9", maxDigits+1), strings.Repeat(".a", MaxSourceBytes),
	} {
		if _, err := Compile(Options{Conditions: []string{source}}); err == nil || !strings.HasPrefix(err.Error(), "where: ") {
			t.Errorf("%.40s: got %v, want a refusal", source, err)
		}
	}
	for _, list := range []string{`.a,`, `.a, .a`, `id`, "1" + strings.Repeat(",1", MaxColumns)} {
		if _, err := Compile(Options{Columns: []string{list}}); err == nil || !strings.HasPrefix(err.Error(), "columns: ") {
			t.Errorf("%.40s: got %v, want a refusal", list, err)
		}
	}
}

// unchanged returns the results of gojq for an expression that is not rewritten.
func unchanged(t *testing.T, source, value string) (string, error) {
	query, err := gojq.Parse("[" + source + "]")
	if err != nil {
		t.Fatal(err)
	}
	m := newMeter(testLimits, nil)
	m.reset()
	input, _ := m.parse([]byte(value))
	result, _ := query.Run(input).Next()
	if err, failed := result.(error); failed {
		return "null", err
	}
	encoded, _ := gojq.Marshal(result)
	return string(encoded), nil
}

func TestRewritingKeepsTheMeaning(t *testing.T) {
	for _, source := range []string{
		`(1, 2) + (10, 20)`, `.id + 1, .id * 2, .id % 7, -.price, 7 / 2`, `"a,b" / ","`, `"ab" * 2`, `"0" * 3`, `.tags - ["x"]`, `. * {customer: {a: 1}}`,
		`.items[].sku`, `.id[]?`, `.items[][]?`, `.items[.customer.tier - 1].n`, `.items[]["sku"][1:]`, `.tags[-1], .tags[:1]`, `.id.a?`,
		`"\(1, 2)-\(.tags)-\("a\(3, 4)")"`, `@base64 "a\(.id)b"`, `@uri "a b"`, `{@uri "a\("b c")": 1}`, `.tags | @csv, @json`, `{"a\(1)": 2, (.tags[]): 1, price}`,
		`."i\("d")"`, `.. | numbers`, `paths`, `paths(numbers)`, `path(.items[].n)`, `path(.. | select(. == 3))`, `path(getpath(["a", 0]))`,
		`. as {customer: {$tier}, ("ta" + "gs"): [$a]} | $tier, $a`, `.tags[] as [$a] ?// $a | $a`, `reduce .items[] as $i (0; . + $i.n)`,
		`foreach .tags[] as $t (""; . + $t; length)`, `label $out | .tags[] | ., break $out`, `try error({a: 1}) catch .a`, `.none // 3`,
		`def f(g; $n): if $n > 0 then g | f(g; $n - 1) else . end; 1 | f(. * 2; 5)`, `def length: 1; .tags | length + 1`,
		`.items | sort_by(.n), group_by(.n), unique_by(.n), min_by(.n), max_by(.n), add(.[].n)`, `.tags | nth(1)`,
		`.customer | with_entries(select(.key != "name"))`, `.customer.tier | IN(1, 2), IN(3)`, `IN(.tags[]; "y")`, `.nested | fromjson`,
		`.at | fromdate | todate`, `.at | sub("(?<y>\\d+)"; "<\(.y)>"), gsub("-"; ""), gsub("t"; " "; "i"), sub("0"; "o"; "g")`,
	} {
		want, err := unchanged(t, source, order)
		if got := cellFor(t, "["+source+"]", order); err != nil || got.Text != want {
			t.Errorf("%s: got %s, %v, want %s, %v", source, got.Text, got.Err, want, err)
		}
	}
}

// callsOf returns calls of a function with each of some arguments.
func callsOf(function signature, arguments ...string) (calls []string) {
	if function.arity == 0 {
		return []string{function.name}
	}
	for _, argument := range arguments {
		list := slices.Repeat([]string{argument}, function.arity)
		if position, takesPattern := flagsArgument[function.name]; takesPattern && (function.name != "split" || function.arity > 1) {
			if list[0] = `"(a*)b|a"`; position < len(list) {
				list[position] = `"g"`
			}
		}
		calls = append(calls, function.name+"("+strings.Join(list, ";")+")")
	}
	return slices.Compact(calls)
}

func TestEachFunctionGivesTheResultsOfGojq(t *testing.T) {
	for function := range newLibrary() {
		if slices.Contains([]string{"now", "keys_unsorted", "repeat", "until"}, function.name) || function.name[0] == '_' {
			continue
		}
		for _, call := range callsOf(function, `"a"`, `1`, `["a"]`) {
			source := `("ab", 2, ["a", "b"], {a: 1}) | try limit(3; ` + call + `) catch "failed"`
			want, _ := unchanged(t, source, "null")
			if got := cellFor(t, "["+source+"]", "null"); got.Text != want && !errors.Is(got.Err, errIndex) {
				t.Errorf("%s: got %s, %v, want %s", call, got.Text, got.Err, want)
			}
		}
	}
}

// checkBounded evaluates an expression, and fails if it allocates much more than its budget. Memory that is
// freed at once counts too, so the bound is a multiple of the budget.
func checkBounded(t *testing.T, source string) error {
	t.Helper()
	program := mustCompile(t, Options{Columns: []string{"(" + source + ")"}})
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	_, cells, _ := program.Evaluate(recordOf("null"), Decoded{}, Decoded{})
	runtime.ReadMemStats(&after)
	if allocated := int64(after.TotalAlloc - before.TotalAlloc); allocated > 4*testLimits.Bytes {
		t.Errorf("%.300s: allocated %d bytes with a budget of %d", source, allocated, testLimits.Bytes)
	}
	return cells[0].Err
}

// exponential is a small value that has 2^60 leaves.
const exponential = `(reduce range(60) as $i (0; [., .]))`

func TestExpensiveExpressionsEndAtTheLimit(t *testing.T) {
	const text, array = `("a" * 100000) as $s | `, `("a" * 5000 | explode) as $a | `
	manyVariables := strings.Repeat("[.] | ", 500) + "."
	for _, source := range []string{
		`def f: f; f`, `def f: 1 + f; f`, `def f: f, f; f`, `def f: [f]; f`, `def f(g): f(g | g); f(.)`, `repeat(1)`, `last(range(1e18))`,
		`until(false; .)`, `[range(1e9)]`, `[range(1e9) | {a: .}]`, `"x" * 2e9`, `2e9 * "x"`, `"x" * infinite`, `try ("x" * 2e9) catch 1`,
		`("x" * 2e9)?`, `"x" | recurse(. + .)`, `"x" | recurse("\(.)\(.)")`, `[1] | recurse(. + .)`, `"\"" | recurse(tojson)`,
		`"x" | recurse(@base64)`, `9 | recurse(. * .)`, `"9" * 100000 | tonumber`, `"9" * 100000 | fromjson`, `[path(recurse(.[0]))]`,
		exponential, exponential + ` | . == .`, exponential + ` | error`, exponential + ` | "\(.)"`, exponential + ` | IN(.)`,
		`reduce range(2000) as $i (0; [.])`, `reduce range(60) as $i ({}; {a: ., b: .}) | . * .`,
		`def f: f, (` + manyVariables + `); f`, `recurse(., (` + manyVariables + `)) | empty`,
		text + `[range(1e4) | "\(.)\($s)"]`, text + `["\(range(1e4))\($s)"]`, text + `[range(1000) | ""] | join($s)`,
		text + `$s | gsub(""; $s)`, text + `$s | sub("$"; range(1e4) | "")`, text + `$s | indices($s[:50000])`, `0 | strftime("%1024Y" * 50000)`,
		array + `def f: $a[] | f; f`, array + `def f: $a | any(f); f`, array + `def f: $a | .. | numbers | f; f`, array + `$a - $a`,
		array + `$a[$a]`, array + `$a as {($a): $x} | $x`, array + `$a | getpath([$a])`, array + `$a | nth($a)`,
		`def f($_shallow; $_linear): ` + exponential + ` | flatten; f(1; 1)`,
	} {
		err := checkBounded(t, source)
		if !slices.Contains([]error{ErrLimit, errDepth, errDigits, errIndex, errPath}, err) {
			t.Errorf("%.300s: got %v, want a limit", source, err)
		}
	}
}

// Each function and operator is called again and again with large values, and all results are kept.
func TestEachFunctionPaysForItsMemory(t *testing.T) {
	values := []string{`"a\u0001" * 20000`, `"a" * 5000 | explode`, exponential}
	if !testing.Short() {
		values = append(values, `[range(500) | {key: tostring, value: .}] | from_entries`, `"a" * 200`, `1e9`)
	}
	for function := range newLibrary() {
		for _, call := range callsOf(function, `$v`) {
			for _, value := range values {
				_ = checkBounded(t, `(`+value+`) as $v | [range(1e9) | $v | `+call+`] | length`) // Any error will do.
			}
		}
	}
}

func TestTheClockEndsAnEvaluationAndPausesDoNotCount(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newMeter(Limits{Bytes: 1 << 30, Time: time.Second}, func() { time.Sleep(time.Hour) })
		m.reset()
		for stalls := range minIntervals + 1 {
			for range 10 * clockInterval {
				m.Done()
			}
			if (m.Err() != nil) != (stalls == minIntervals) {
				t.Errorf("after %d slow instructions: got %v", stalls, m.Err())
			}
			time.Sleep(time.Minute)
		}
	})
}

func FuzzEvaluate(f *testing.F) {
	f.Add(`.items[] | "\(.n)" * 2`, order)
	f.Fuzz(func(t *testing.T, source, value string) {
		limits := Limits{Bytes: 1 << 20, Time: time.Second}
		if program, err := Compile(Options{Columns: []string{source}, Limits: limits}); err == nil {
			_, _, _ = program.Evaluate(recordOf(value), Decoded{}, Decoded{}) // It must only return.
		}
	})
}

func BenchmarkCondition(b *testing.B) {
	program, record := mustCompile(b, Options{Conditions: []string{`.customer.tier == 2`}}), recordOf(order)
	b.ReportAllocs()
	for b.Loop() {
		_, _, _ = program.Evaluate(record, Decoded{}, Decoded{})
	}
}
