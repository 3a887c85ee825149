package avro

import (
	"cmp"
	"fmt"
	"math"
	"math/big"
	"strconv"
	"strings"
	"unicode"

	"github.com/chronik-go/chronik/internal/lazy"
)

const (
	// maxDecimalLength bounds the digits and the bytes of a decimal, because their conversion is not linear.
	maxDecimalLength = 1000
	// rawKey holds the bytes of a value that is no decimal of its type. It is not a valid name of a branch.
	rawKey = "$bytes"
)

// decimal is the logical type whose bytes are a big-endian two's-complement integer, divided by 10^scale.
type decimal struct{ precision, scale int }

// decimalOf returns nil if the attributes of n do not describe a valid decimal.
func decimalOf(n *node) *decimal {
	precision, valid := naturalNumber(n.attributes.get("precision"))
	scale := 0
	if value, ok := n.attributes.lookup("scale"); ok && valid {
		scale, valid = naturalNumber(value)
	}
	if !valid || precision == 0 || scale > precision || max(precision, n.size) > maxDecimalLength {
		return nil
	}
	if n.kind != kindBytes && float64(precision) > float64(8*n.size-1)*math.Log10(2) {
		return nil
	}
	return &decimal{precision, scale}
}

func (d *decimal) appendJSON(out, data []byte) []byte {
	if len(data) == 0 || len(data) > maxDecimalLength {
		return appendRaw(out, data)
	}
	number := new(big.Int).SetBytes(data)
	if data[0] >= 0x80 {
		number.Sub(number, modulus(len(data)))
	}
	digits, negative := strings.CutPrefix(number.String(), "-")
	if len(digits) > d.precision {
		return appendRaw(out, data)
	}
	if negative {
		out = append(out, '-')
	}
	if d.scale > 0 {
		digits = strings.Repeat("0", max(0, d.scale+1-len(digits))) + digits
		digits = digits[:len(digits)-d.scale] + "." + digits[len(digits)-d.scale:]
	}
	return append(out, digits...)
}

func appendRaw(out, data []byte) []byte {
	return append(appendQuoted(appendKey(append(out, '{'), rawKey), data, true), '}')
}

// parse returns size bytes, or as few as possible if size is 0.
func (d *decimal) parse(value any, size int, isAvroJSON bool) ([]byte, error) {
	if members, _ := value.(object); len(members) == 1 && members[0].key == rawKey {
		return parseRaw(members[0].value)
	}
	if text, isString := value.(string); isString {
		if data, err := d.parseAsBytes(text, size, isAvroJSON); data != nil || err != nil {
			return data, err
		}
	}
	number, ok := parseScaled(scalarText(value), d.scale, d.precision)
	if !ok {
		return nil, fmt.Errorf("expected a decimal with at most %d digits before the point and %d after it, got %s",
			d.precision-d.scale, d.scale, describe(value))
	}
	if number.Sign() >= 0 {
		return number.FillBytes(make([]byte, max(size, number.BitLen()/8+1))), nil
	}
	size = max(size, new(big.Int).Not(number).BitLen()/8+1)
	return number.Add(number, modulus(size)).FillBytes(make([]byte, size)), nil
}

// parseAsBytes decides whether a string has the bytes of a decimal, as in Avro's JSON encoding, or the digits
// of an amount, for which it returns nil. With a scale of 2, "09" is 123.45 in the one and 9.00 in the other,
// so it refuses a string that can be both.
func (d *decimal) parseAsBytes(text string, size int, isAvroJSON bool) ([]byte, error) {
	data, err := parseRaw(text)
	if err != nil || size > 0 && len(data) != size {
		return nil, nil // The text cannot be the bytes of this type.
	}
	amount := d.appendJSON(nil, data)
	isBinary := strings.ContainsFunc(text, func(r rune) bool {
		return unicode.IsControl(r) && !unicode.IsSpace(r) || r > '¥' // No typed amount has such a character.
	})
	switch {
	case amount[0] == '{': // The bytes exceed the precision.
		return nil, nil
	case isAvroJSON || isBinary:
		return data, nil
	case d.isPrinted(text):
		return nil, nil
	}
	return nil, fmt.Errorf("%s is ambiguous: write an amount as a number, or give --avro-json if it is in "+
		"Avro's JSON encoding, where it means %s", describe(text), amount)
}

// isPrinted reports whether a text has a point and all decimal places, as libraries print an amount.
func (d *decimal) isPrinted(text string) bool {
	parts := numberPattern().FindStringSubmatch(text)
	return parts != nil && d.scale > 0 && len(parts[3]) == d.scale
}

func modulus(bytes int) *big.Int { return new(big.Int).Lsh(big.NewInt(1), uint(8*bytes)) }

var numberPattern = lazy.Regexp(`^(-?)(\d+)(?:\.(\d+))?(?:[eE]([-+]?\d{1,6}))?$`)

// parseScaled multiplies the number in text by 10^scale. It returns false unless the result is a whole
// number of at most maxDigits digits.
func parseScaled(text string, scale, maxDigits int) (*big.Int, bool) {
	parts := numberPattern().FindStringSubmatch(text)
	if parts == nil {
		return nil, false
	}
	sign, whole, fraction := parts[1], parts[2], parts[3]
	exponent, err := strconv.Atoi(cmp.Or(parts[4], "0"))
	digits := strings.TrimLeft(whole+fraction, "0")
	if digits == "" {
		return new(big.Int), true
	}
	significant := strings.TrimRight(digits, "0")
	zeros := scale + exponent - len(fraction) + len(digits) - len(significant)
	if err != nil || zeros < 0 || len(significant)+zeros > maxDigits {
		return nil, false
	}
	return new(big.Int).SetString(sign+significant+strings.Repeat("0", zeros), 10)
}
