// This file is added to cmd/chronik-server when tests/compat/released builds it, because the command line is declared in
// package main. The program then prints its commands and settings as JSON instead of running.

package main

import (
	"encoding/json"
	"fmt"
	"os"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"github.com/alecthomas/kong"

	"github.com/chronik-go/chronik/actors/config"
)

func init() {
	commands, settings := map[string][]string{}, map[string][]string{}
	for _, leaf := range newParser(&commandLine{}).Model.Leaves(false) {
		name, facts := probeCommand(leaf)
		commands[name] = facts
	}
	for _, one := range config.Settings() {
		settings[one.Key] = probeSetting(one)
	}
	tables := map[string][]string{
		"[[peers]]":     probeKeys(reflect.TypeFor[config.Peer](), ""),
		"[[issuers]]":   probeKeys(reflect.TypeFor[config.OAuth](), ""),
		"[[listeners]]": probeKeys(reflect.TypeFor[config.Listener](), ""),
	}
	all := map[string]any{"Commands": commands, "Settings": settings, "Tables": tables}
	if err := json.NewEncoder(os.Stdout).Encode(all); err != nil {
		panic(err)
	}
	os.Exit(0)
}

// probeCommand lists inherited flags like a command's own, because users cannot tell them apart.
func probeCommand(leaf *kong.Node) (name string, facts []string) {
	for node := leaf; node != nil; node = node.Parent {
		if node.Parent != nil {
			name = strings.TrimSpace(node.Name + " " + name)
		}
		for _, alias := range node.Aliases {
			facts = append(facts, fmt.Sprintf("%s has the alias %s", node.Name, alias))
		}
		for _, flag := range node.Flags {
			facts = append(facts, probeFlag(flag, node.Flags)...)
		}
	}
	for _, argument := range leaf.Positional {
		facts = append(facts, probeValue(fmt.Sprint("argument ", argument.Position+1), argument)...)
	}
	return name, facts
}

// probeVariable finds the environment variables that the program reads by itself, which only a flag's help names.
var probeVariable = regexp.MustCompile(`\bCHRONIK_[A-Z_]+`)

func probeFlag(flag *kong.Flag, siblings []*kong.Flag) []string {
	name := "--" + flag.Name
	facts := probeValue(name, flag.Value)
	if flag.Short != 0 {
		facts = append(facts, fmt.Sprintf("%s has the short form -%c", name, flag.Short))
	}
	if flag.Tag.Negatable != "" {
		facts = append(facts, name+" can be negated")
	}
	for _, alias := range flag.Aliases {
		facts = append(facts, fmt.Sprintf("%s has the alias --%s", name, alias))
	}
	for _, variable := range append(probeVariable.FindAllString(flag.Help, -1), flag.Envs...) {
		facts = append(facts, fmt.Sprintf("%s has the variable %s", name, variable))
	}
	for _, other := range siblings {
		if other != flag && probeShared(flag.Xor, other.Xor) {
			facts = append(facts, fmt.Sprintf("requires that %s comes without --%s", name, other.Name))
		}
		if other != flag && probeShared(flag.And, other.And) {
			facts = append(facts, fmt.Sprintf("requires that %s comes with --%s", name, other.Name))
		}
	}
	return facts
}

func probeShared(groups, others []string) bool {
	return slices.ContainsFunc(groups, func(group string) bool { return slices.Contains(others, group) })
}

func probeValue(name string, value *kong.Value) []string {
	summary := name + " is " + probeKind(value.Target.Type())
	if value.IsSlice() && value.Flag != nil && value.Tag.Sep > 0 {
		summary += fmt.Sprintf(" separated by %q", value.Tag.Sep)
	}
	if value.HasDefault {
		summary += ", default " + value.Default
	}
	facts := []string{summary}
	if value.Enum != "" {
		for _, choice := range value.EnumSlice() {
			facts = append(facts, name+" accepts "+choice)
		}
	}
	if value.Required {
		facts = append(facts, "requires "+name)
	}
	return facts
}

// probeKind describes a value without the names of this module's types, which may change.
func probeKind(of reflect.Type) string {
	switch {
	case of.String() == "time.Duration":
		return "duration"
	case of.Kind() == reflect.Pointer:
		return probeKind(of.Elem())
	case of.Kind() == reflect.Slice:
		return "list of " + probeKind(of.Elem())
	case of.Kind() == reflect.Struct:
		return "string"
	}
	return of.Kind().String()
}

func probeSetting(setting config.Setting) []string {
	facts := []string{"kind " + setting.Kind}
	for _, variable := range setting.Env {
		facts = append(facts, "variable "+variable)
	}
	if setting.Flag != "" {
		facts = append(facts, "flag "+setting.Flag)
	}
	return facts
}

func probeKeys(table reflect.Type, prefix string) (facts []string) {
	for field := range table.Fields() {
		key := prefix + field.Tag.Get("toml")
		if field.Type.Kind() == reflect.Struct {
			facts = append(facts, probeKeys(field.Type, key+".")...)
		} else {
			facts = append(facts, key+" is "+probeKind(field.Type))
		}
	}
	return facts
}
