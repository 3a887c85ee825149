package answers

import (
	"encoding"
	"encoding/hex"
	"fmt"
	"go/ast"
	"go/token"
	"reflect"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// values are what a file has kept so far, by name.
type values map[string]kept

// kept is a field of an answer.
type kept struct {
	field string
	value any
}

// requests makes the requests of kmsg by name.
var requests = func() map[string]func() kmsg.Request {
	all := map[string]func() kmsg.Request{}
	for key := range int16(kmsg.MaxKey + 1) {
		if r := kmsg.RequestForKey(key); r != nil {
			name := strings.TrimSuffix(reflect.TypeOf(r).Elem().Name(), "Request")
			all[name] = func() kmsg.Request { return kmsg.RequestForKey(key) }
		}
	}
	return all
}()

// Where a request says nothing, it is as a client would send it. Topics have names up to these versions, and
// ids in the next.
func usual(r kmsg.Request) {
	setDefaults(reflect.ValueOf(r))
	r.SetVersion(r.MaxVersion())
	switch r := r.(type) {
	case *kmsg.ProduceRequest:
		r.Version, r.Acks, r.TimeoutMillis = 12, -1, 5000
	case *kmsg.FetchRequest:
		r.Version, r.MaxBytes = 12, usualBytes
	case *kmsg.OffsetCommitRequest:
		r.Version = 9
	case *kmsg.OffsetFetchRequest:
		r.Version = 9
	case *kmsg.TxnOffsetCommitRequest:
		r.Version = 5
	}
}

// usualBytes is how much a fetch may bring.
const usualBytes = 1 << 20

// request builds Name{...}.
func (vs values) request(literal *ast.CompositeLit) (kmsg.Request, error) {
	name, ok := literal.Type.(*ast.Ident)
	if !ok || requests[name.Name] == nil {
		return nil, fmt.Errorf("kmsg has no such request")
	}
	r := requests[name.Name]()
	usual(r)
	return r, vs.fill(reflect.ValueOf(r).Elem(), literal)
}

func setDefaults(pointer reflect.Value) {
	if d, ok := pointer.Interface().(interface{ Default() }); ok {
		d.Default()
	}
	if p, ok := pointer.Interface().(*kmsg.FetchRequestTopicPartition); ok {
		p.PartitionMaxBytes = usualBytes
	}
}

// fill sets the fields or elements that a literal names. The braces around a single structure of a list can be
// left out.
func (vs values) fill(v reflect.Value, literal *ast.CompositeLit) error {
	switch v.Kind() {
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		setDefaults(v)
		return vs.fill(v.Elem(), literal)
	case reflect.Slice:
		if len(literal.Elts) > 0 && isField(literal.Elts[0]) {
			v.Set(reflect.MakeSlice(v.Type(), 1, 1))
			setDefaults(v.Index(0).Addr())
			return vs.fill(v.Index(0), literal)
		}
		v.Set(reflect.MakeSlice(v.Type(), len(literal.Elts), len(literal.Elts)))
		for i, element := range literal.Elts {
			setDefaults(v.Index(i).Addr())
			if err := vs.set(v.Index(i), element); err != nil {
				return err
			}
		}
		return nil
	case reflect.Struct:
		for _, element := range literal.Elts {
			pair, ok := element.(*ast.KeyValueExpr)
			if !ok {
				return fmt.Errorf("a field of %s without its name", v.Type().Name())
			}
			name := pair.Key.(*ast.Ident).Name
			field := v.FieldByName(name)
			if !field.IsValid() {
				return fmt.Errorf("%s has no field %s", v.Type().Name(), name)
			}
			if err := vs.set(field, pair.Value); err != nil {
				return fmt.Errorf("%s: %w", name, err)
			}
		}
		return nil
	}
	return fmt.Errorf("a list for a %s", v.Type())
}

func isField(e ast.Expr) bool {
	_, is := e.(*ast.KeyValueExpr)
	return is
}

// set gives a field the value of an expression.
func (vs values) set(v reflect.Value, e ast.Expr) error {
	if literal, ok := e.(*ast.CompositeLit); ok && literal.Type == nil {
		return vs.fill(v, literal)
	}
	if name, ok := e.(*ast.Ident); ok && vs[name.Name].value == nil {
		if name.Name == "nil" {
			v.SetZero()
			return nil
		}
		if named, ok := v.Addr().Interface().(encoding.TextUnmarshaler); ok {
			return named.UnmarshalText([]byte(name.Name))
		}
	}
	value, err := vs.eval(e)
	if err != nil {
		return err
	}
	return assign(v, value)
}

// assign converts between what Go's notation and the protocol call the same.
func assign(v reflect.Value, value any) error {
	if v.Kind() == reflect.Pointer {
		v.Set(reflect.New(v.Type().Elem()))
		return assign(v.Elem(), value)
	}
	from := reflect.ValueOf(value)
	text, isText := value.(string)
	switch {
	case isText && v.Kind() == reflect.Array: // an id
		id, err := hex.DecodeString(strings.ReplaceAll(text, "-", ""))
		if err != nil || len(id) != v.Len() {
			return fmt.Errorf("%q is no id", text)
		}
		reflect.Copy(v, reflect.ValueOf(id))
	case from.CanInt() == v.CanInt() && from.CanConvert(v.Type()):
		v.Set(from.Convert(v.Type()))
	case from.CanInt() && v.CanUint():
		v.SetUint(uint64(from.Int()))
	case from.CanInt() && v.CanFloat():
		v.SetFloat(float64(from.Int()))
	default:
		return fmt.Errorf("a %T for a %s", value, v.Type())
	}
	return nil
}

// constants are words that mean the same in all files.
var constants = map[string]any{
	"true": true, "false": false, "n1": int64(1), "n2": int64(2), "n3": int64(3), "gzip": int64(1), "snappy": int64(2), "lz4": int64(3), "zstd": int64(4),
}

// eval returns the value of an expression: an int64, a string, bytes, a bool, or what was kept.
func (vs values) eval(e ast.Expr) (any, error) {
	switch e := e.(type) {
	case *ast.BasicLit:
		switch e.Kind {
		case token.INT:
			return strconv.ParseInt(e.Value, 0, 64)
		case token.FLOAT:
			return strconv.ParseFloat(e.Value, 64)
		}
		return strconv.Unquote(e.Value)
	case *ast.Ident:
		if e.Name == "now" {
			return time.Now().UnixMilli(), nil
		}
		if value := constants[e.Name]; value != nil {
			return value, nil
		}
		if kept, ok := vs[e.Name]; ok {
			return kept.value, nil
		}
		return nil, fmt.Errorf("%s is not known here", e.Name)
	case *ast.UnaryExpr:
		x, err := vs.integer(e.X)
		return -x, err
	case *ast.BinaryExpr:
		return vs.calculate(e)
	case *ast.ParenExpr:
		return vs.eval(e.X)
	case *ast.CompositeLit:
		return vs.bytes(e)
	}
	return nil, fmt.Errorf("%T is no value", e)
}

func (vs values) integer(e ast.Expr) (int64, error) {
	value, err := vs.eval(e)
	if err != nil {
		return 0, err
	}
	number := reflect.ValueOf(value)
	if !number.CanInt() {
		return 0, fmt.Errorf("%v is no number", value)
	}
	return number.Int(), nil
}

// calculate knows sums, and "x" * 300 for a long text.
func (vs values) calculate(e *ast.BinaryExpr) (any, error) {
	y, err := vs.integer(e.Y)
	if err != nil {
		return nil, err
	}
	if text, ok := e.X.(*ast.BasicLit); ok && text.Kind == token.STRING {
		one, err := strconv.Unquote(text.Value)
		return strings.Repeat(one, int(y)), err
	}
	x, err := vs.integer(e.X)
	switch e.Op {
	case token.ADD:
		return x + y, err
	case token.SUB:
		return x - y, err
	case token.MUL:
		return x * y, err
	case token.REM:
		return x % y, err
	}
	return nil, fmt.Errorf("%s is not known here", e.Op)
}

// bytes builds what requests carry for others than the broker: batch{...}, member{...}, assignment{...}.
func (vs values) bytes(literal *ast.CompositeLit) (any, error) {
	name, _ := literal.Type.(*ast.Ident)
	var content interface{ AppendTo([]byte) []byte }
	switch {
	case name == nil:
		return nil, fmt.Errorf("a list without a name")
	case name.Name == "batch":
		return vs.batch(literal)
	case name.Name == "member":
		content = new(kmsg.ConsumerMemberMetadata)
	case name.Name == "assignment":
		content = new(kmsg.ConsumerMemberAssignment)
	default:
		return nil, fmt.Errorf("%s is not known here", name.Name)
	}
	setDefaults(reflect.ValueOf(content))
	err := vs.fill(reflect.ValueOf(content).Elem(), literal)
	return content.AppendTo(nil), err
}
