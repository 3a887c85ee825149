package main

import (
	"fmt"
	"strings"
	"testing"
)

func TestTheSchemaRegistryIsReachableWhereItIsOn(t *testing.T) {
	for _, one := range []struct {
		flags    []string
		port     any
		variable bool
	}{
		{nil, nil, false},
		{[]string{"--set=registry=null"}, nil, false},
		{[]string{settings("registry.bind = '127.0.0.1:8081'")}, nil, false},
		{[]string{"--set=registry.enabled=true"}, 8081, true},
		{[]string{settings("registry.bind = ':8085'")}, 8085, false},
		{[]string{"--set=registry.enabled=true", settings("registry.bind = '0.0.0.0'")}, 8081, false},
	} {
		objects, refusal := render(t, one.flags...)
		if refusal != "" {
			t.Fatalf("%q: %s", one.flags, refusal)
		}
		for name, path := range map[string]string{
			"Service orders":       "spec.ports.1.port",
			"Service orders-nodes": "spec.ports.3.port",
			"StatefulSet orders":   container + "ports.3.containerPort",
			"NetworkPolicy orders": "spec.ingress.1.ports.2.port",
		} {
			if got := objects[name].at(path); got != one.port {
				t.Errorf("%q, %s: got port %v, want %v", one.flags, name, got, one.port)
			}
		}
		env := fmt.Sprint(objects["StatefulSet orders"].at(container + "env"))
		if got := strings.Contains(env, "CHRONIK_REGISTRY_BIND"); got != one.variable {
			t.Errorf("%q: got the variables %s", one.flags, env)
		}
	}
}
