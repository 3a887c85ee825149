package main

import (
	"strings"
	"testing"
)

func TestCommandsThatCreateTopicsMayPreventADowngrade(t *testing.T) {
	for line, want := range map[string]bool{"topic create a": true, "bench": true, "ping": true, "topic list": false} {
		parsed, err := parserOf(t).Parse(strings.Fields(line))
		if err != nil || mayPreventDowngrade(parsed) != want {
			t.Errorf("%s: want %t; the parser's error is %v", line, want, err)
		}
	}
}
