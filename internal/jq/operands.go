package jq

import (
	"encoding/json"
	"fmt"
	"math/big"
	"strconv"
	"strings"
	"time"

	"github.com/itchyny/gojq"

	"github.com/chronik-go/chronik/internal/datetime"
	"github.com/chronik-go/chronik/internal/lazy"
)

// CSV cells, keys and headers have their numbers and times as strings. jq orders every string above every
// number, and strings by their bytes, so that .amount > 100 would hold for "5". The operators here therefore
// convert such operands first:
//
//	operators    a number and a string    two strings
//	== != +      numbers                  stay strings, since "007" and "7" may be different ids
//	- * / %      numbers                  numbers
//	< <= > >=    numbers, or an error     numbers, or times
//
// A string that spells no number stays a string, except where the table names an error.

// conversion returns what an operator uses for an operand, given the other one. It may return an error.
type conversion func(operand, other any) any

var conversions = map[string]conversion{"_mixed": mixed, "_arithmetic": arithmetic, "_ordered": ordered}

// conversionOf returns the name of the conversion for an operator.
func conversionOf(operator gojq.Operator) string {
	switch operator {
	case gojq.OpEq, gojq.OpNe, gojq.OpAdd:
		return "_mixed"
	case gojq.OpLt, gojq.OpLe, gojq.OpGt, gojq.OpGe:
		return "_ordered"
	}
	return "_arithmetic"
}

func mixed(operand, other any) any {
	if !isNumber(other) {
		return operand
	}
	return asNumber(operand)
}

func arithmetic(operand, other any) any {
	if _, isString := operand.(string); !isString {
		return operand
	}
	return mixed(operand, asNumber(other))
}

func ordered(operand, other any) any {
	converted := arithmetic(operand, other)
	text, isString := converted.(string)
	switch otherText, areStrings := other.(string); {
	case !isString:
		return converted
	case areStrings:
		return asTime(text, otherText)
	case !isNumber(other):
		return text
	case text == "": // It is an empty cell.
		return nil
	}
	return fmt.Errorf("%.40q is not a number, and is compared with one", text)
}

func isNumber(value any) bool {
	switch value.(type) {
	case int, float64, *big.Int, json.Number:
		return true
	}
	return false
}

var (
	numberText = lazy.Regexp(`^[+-]?((\d+\.?\d*|\.\d+)([eE][+-]?\d+)?|Infinity)$`)
	dateStart  = lazy.Regexp(`^\d{4}-\d\d-\d\d`)
)

// asNumber returns the number that a string spells, and any other value unchanged.
func asNumber(value any) any {
	text, _ := value.(string)
	if len(text) > maxDigits {
		return value
	}
	if text = strings.TrimSpace(text); !numberText().MatchString(text) {
		return value
	}
	if small, err := strconv.Atoi(text); err == nil {
		return small
	}
	if large, isWhole := new(big.Int).SetString(text, 10); isWhole {
		return large
	}
	number, _ := strconv.ParseFloat(text, 64) // A number out of range becomes an infinity.
	return number
}

// asTime returns a value that sorts like the time in text, if both texts are times that begin with
// YYYY-MM-DD. One without a zone is in the zone of the other.
func asTime(text, other string) any {
	if max(len(text), len(other)) > datetime.MaxBytes || !dateStart().MatchString(text) ||
		!dateStart().MatchString(other) {
		return text
	}
	own, err := parseBeside(text, other)
	if _, otherErr := parseBeside(other, text); err != nil || otherErr != nil {
		return text
	}
	return []any{float64(own.Unix()), own.Nanosecond()}
}

func parseBeside(text, other string) (time.Time, error) {
	if own, err := time.Parse(time.RFC3339, text); err == nil {
		return own, nil
	}
	offset := 0
	if zoned, err := time.Parse(time.RFC3339, other); err == nil {
		_, offset = zoned.Zone()
	}
	return datetime.Parse(text, time.FixedZone("", offset))
}
