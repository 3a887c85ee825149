package config

import (
	"fmt"
	"math"
	"reflect"
	"slices"
	"strings"
	"time"
)

func (s Setting) mayBeUnlimited() bool { return strings.Contains(s.tag.Get("range"), unlimitedWord) }

// fillZeros gives the defaults to programs that build a table without some of its fields.
func (c *Config) fillZeros() {
	for _, s := range settings {
		if s.tag.Get("zero") == "default" && s.field(c).IsZero() {
			s.field(c).Set(s.field(&defaults))
		}
	}
}

// ranges checks the settings whose keys begin with the prefixes, unless they have been checked.
func (v validator) ranges(prefixes ...string) {
	for _, prefix := range prefixes {
		for i := range settings {
			if strings.HasPrefix(settings[i].Key, prefix) {
				v.checkRange(settings[i])
			}
		}
	}
}

// rangesThrough checks the settings of a table up to and including the one with the key last.
func (v validator) rangesThrough(last string) {
	table, _, _ := strings.Cut(last, ".")
	for _, s := range settings {
		if strings.HasPrefix(s.Key, table+".") {
			v.checkRange(s)
		}
		if s.Key == last {
			return
		}
	}
}

// bound is a part of a range tag: a value, or a name that stands for one.
type bound struct {
	value int64
	name  string // "nodes", or the key of another setting
}

// parseBounds returns the two ends of the range of a setting, and then the values that it accepts outside.
func parseBounds(field reflect.StructField, kind string) (bounds []bound) {
	least, rest, hasRange := strings.Cut(field.Tag.Get("range"), "..")
	if !hasRange {
		return nil
	}
	for text := range strings.SplitSeq(least+","+rest, ",") {
		switch value := reflect.New(field.Type).Elem(); {
		case text == "":
			bounds = append(bounds, bound{value: math.MaxInt64 >> (64 - field.Type.Bits())})
		case setField(value, kind, text) == nil:
			bounds = append(bounds, bound{value: value.Int()})
		default:
			bounds = append(bounds, bound{name: text})
		}
	}
	return bounds
}

func (b bound) in(c *Config) int64 {
	switch b.name {
	case "":
		return b.value
	case "nodes":
		return int64(c.maxReplication())
	}
	other, found := find(b.name)
	if !found {
		panic(fmt.Sprintf("BUG: got the bound %q, want a value or the key of a setting", b.name))
	}
	return other.field(c).Int()
}

// checkRange compares the value of a setting with its bounds, once.
func (v validator) checkRange(s Setting) {
	if s.bounds == nil || v.checked[s.Key] {
		return
	}
	v.checked[s.Key] = true
	got := s.field(v.config).Int()
	if !slices.ContainsFunc(s.bounds[2:], func(b bound) bool { return b.in(v.config) == got }) {
		v.between(s.Key, s.Kind, got, s.bounds[0].in(v.config), s.bounds[1].in(v.config))
	}
}

func (v validator) between(key, kind string, got, least, most int64) {
	switch {
	case kind == "duration" && got == Unlimited:
		v.found.add("", key, "cannot be unlimited")
	case least <= got && got <= most:
	case kind == "number":
		v.found.add("", key, fmt.Sprintf("%d is not between %d and %d", got, least, most))
	case kind == "size":
		v.found.add("", key, fmt.Sprintf("%s is not between %d and %d bytes", Size(got), least, most))
	case got < least:
		v.found.add("", key, fmt.Sprintf("%s is shorter than %s", time.Duration(got), time.Duration(least)))
	default:
		v.found.add("", key, fmt.Sprintf("%s is longer than %s", time.Duration(got), time.Duration(most)))
	}
}
