package capacity

import (
	"math/bits"
	"reflect"
	"regexp/syntax"
	"sync"
	"time"
)

// SizeOf returns the bytes of the heap that the values refer to. Memory that they share counts once. It
// follows pointers, slices, strings and maps, but no interface, function or channel within a value, since
// those lead to other owners. Nobody may change the values meanwhile.
//
// A formula for each type would be faster, but would miss the next field that the type gets.
func SizeOf(values ...any) int64 {
	var w walker
	for _, value := range values {
		if value != nil {
			w.walk(reflect.ValueOf(value))
		}
	}
	return w.bytes
}

type walker struct {
	bytes int64
	seen  map[uintptr]struct{}
}

func (w *walker) walk(v reflect.Value) {
	if !refers(v.Type()) {
		return
	}
	switch v.Kind() {
	case reflect.String:
		w.add(v, v.Len())
	case reflect.Pointer:
		if w.add(v, int(v.Type().Elem().Size())) {
			w.walk(v.Elem())
		}
	case reflect.Slice:
		if w.add(v, v.Cap()*int(v.Type().Elem().Size())) && refers(v.Type().Elem()) {
			for i := range v.Len() {
				w.walk(v.Index(i))
			}
		}
	case reflect.Struct:
		for i := range v.NumField() {
			w.walk(v.Field(i))
		}
	case reflect.Map:
		w.walkMap(v)
	}
}

// walkMap assumes Go's Swiss tables, which have a power of two of slots and fill seven of eight.
func (w *walker) walkMap(v reflect.Value) {
	const headerBytes, minSlots = 48, 8
	key, value, slots := v.Type().Key(), v.Type().Elem(), minSlots
	if v.Len() > minSlots {
		slots = 1 << bits.Len(uint(v.Len()*8/7))
	}
	if !w.add(v, headerBytes+min(v.Len(), 1)*slots*int(key.Size()+value.Size()+1)) {
		return
	}
	keysRefer, valuesRefer := refers(key), refers(value)
	for entries := v.MapRange(); (keysRefer || valuesRefer) && entries.Next(); {
		if keysRefer {
			w.walk(entries.Key())
		}
		if valuesRefer {
			w.walk(entries.Value())
		}
	}
}

// add counts the allocation that v refers to, and reports whether it is a new one.
func (w *walker) add(v reflect.Value, bytes int) bool {
	address := v.Pointer()
	if _, isSeen := w.seen[address]; isSeen || address == 0 || bytes == 0 {
		return false
	}
	if w.seen == nil {
		w.seen = map[uintptr]struct{}{}
	}
	w.seen[address] = struct{}{}
	w.bytes += int64(bytes+7) &^ 7
	return true
}

var structRefers sync.Map // It caches refers, from a reflect.Type to a bool.

// refers reports whether a value of a type can refer to memory that SizeOf counts.
func refers(t reflect.Type) bool {
	switch t.Kind() {
	case reflect.String, reflect.Pointer, reflect.Slice, reflect.Map:
		return true
	case reflect.Struct:
		if known, found := structRefers.Load(t); found {
			return known.(bool)
		}
		result := false
		for field := range t.Fields() {
			result = result || refers(field.Type)
		}
		result = result && t != reflect.TypeFor[time.Time]() // All times share their location.
		structRefers.Store(t, result)
		return result
	}
	return false
}

// RegexpSize returns the bytes of a regular expression once it is compiled, without compiling it: counted
// repetitions make a short text take a thousand times its length. It is 0 for an invalid expression.
func RegexpSize(expression string) int64 {
	const instructionBytes = 64
	parsed, err := syntax.Parse(expression, syntax.Perl)
	if err != nil || expression == "" {
		return 0
	}
	return instructions(parsed) * instructionBytes
}

func instructions(re *syntax.Regexp) int64 {
	count := int64(1)
	if re.Op == syntax.OpLiteral {
		count = int64(len(re.Rune))
	}
	for _, sub := range re.Sub {
		count += instructions(sub)
	}
	if re.Op == syntax.OpRepeat {
		return (count-1)*int64(max(re.Min, re.Max, 1)) + int64(max(re.Max-re.Min, 1))
	}
	return count
}
