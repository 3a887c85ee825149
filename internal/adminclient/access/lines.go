package access

import (
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Line is what one principal may do with a resource, or may not, in words.
type Line struct {
	Who    string // ann, everybody
	Denied bool
	May    string // read, describe
	On     string // topic orders
	From   string // anywhere
	Rules  []Rule // that say so
}

// Lines groups sorted ACLs into one Line for each principal, resource, host and permission type.
func Lines(rules []Rule) []Line {
	var lines []Line
	for from := 0; from < len(rules); {
		first, operations, next := rules[from], []string(nil), from
		for ; next < len(rules) && alike(first, rules[next]); next++ {
			operations = append(operations, operationWord(rules[next].Operation))
		}
		one := Line{
			Who: who(first.Principal), Denied: first.Permission == kmsg.ACLPermissionTypeDeny,
			May: strings.Join(operations, ", "), On: first.resource().String(), From: first.Host,
			Rules: rules[from:next],
		}
		if one.From == wildcard {
			one.From = "anywhere"
		}
		if first.Binding().CheckUsable() != nil {
			one.From += " (matches no client)"
		}
		lines, from = append(lines, one), next
	}
	return lines
}

func alike(a, b Rule) bool {
	a.Operation = b.Operation
	return a == b
}
