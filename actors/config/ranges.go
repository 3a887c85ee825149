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
			if strings.HasPrefix(settings[i].Key, prefix) && !v.checked[settings[i].Key] {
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

// checkRange compares the value of a setting with its range tag, once.
func (v validator) checkRange(s Setting) {
	tag := s.tag.Get("range")
	if !strings.Contains(tag, "..") || v.checked[s.Key] {
		return
	}
	v.checked[s.Key] = true
	accepted := strings.Split(tag, ",")
	least, most, _ := strings.Cut(accepted[0], "..")
	got := s.field(v.config).Int()
	if !slices.ContainsFunc(accepted[1:], func(text string) bool { return v.bound(s, text) == got }) {
		v.between(s.Key, s.Kind, got, v.bound(s, least), v.bound(s, most))
	}
}

// bound returns the value of a text in the range tag of a setting.
func (v validator) bound(s Setting, text string) int64 {
	value := reflect.New(s.field(v.config).Type()).Elem()
	switch other, isKey := find(text); {
	case isKey:
		return other.field(v.config).Int()
	case text == "nodes":
		return int64(v.config.maxReplication())
	case text == "":
		return math.MaxInt64 >> (64 - value.Type().Bits())
	}
	if err := setField(value, s.Kind, text); err != nil {
		panic(fmt.Sprintf("BUG: range of %s: %v", s.Key, err))
	}
	return value.Int()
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
