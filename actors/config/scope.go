package config

import (
	"fmt"
	"reflect"
	"slices"

	"github.com/chronik-go/chronik/internal/spelling"
)

// The values of Setting.Scope.
const (
	// NodeScope marks a setting that each node takes from its own configuration.
	NodeScope = "node"
	// ClusterScope marks a setting that has one value for the cluster, which the metadata stores.
	ClusterScope = "cluster"
)

// defaults is never changed.
var defaults = Default()

// Get returns the value of a setting in the form that Set takes. Unlike Values, it does not hide secrets. It
// returns "" for an unknown key.
func (c *Config) Get(key string) string {
	s, known := find(key)
	if !known {
		return ""
	}
	field := s.field(c)
	if field.Kind() == reflect.String {
		return field.String()
	}
	return s.text(field)
}

// Set gives a setting a value as a file would, such as "30d" for "log.retention_time". Unlike an assignment
// to the field, it names the setting even if the value is the default. Complete checks the range.
func (c *Config) Set(key, text string) error {
	s, known := find(key)
	if !known {
		var keys []string
		for _, other := range settings {
			keys = append(keys, other.Key)
		}
		if near, found := spelling.Nearest(key, keys); found {
			return fmt.Errorf("%q is not a setting; did you mean %s?", key, near)
		}
		return fmt.Errorf("%q is not a setting", key)
	}
	if err := s.set(c, text); err != nil {
		return fmt.Errorf("%s: %w", key, err)
	}
	c.named = append(slices.Clip(c.named), key) // Copies of c share the array.
	return nil
}

// Names reports whether c asks for a value of a setting, instead of inheriting that of the cluster or
// following the machine. It does if a source of Load or a call of Set has given one, or if the value is not
// the default.
func (c *Config) Names(key string) bool {
	if value, filled, is := c.replicationSetting(key); is {
		return value != filled
	}
	return slices.Contains(c.named, key) || c.Get(key) != defaults.Get(key)
}

// IsLoaded reports whether c comes from Load. Otherwise a program has assigned its fields, and a field with
// the default value may be meant as that value.
func (c *Config) IsLoaded() bool { return c.loaded }

// HasDefaultListener reports whether Load has opened the listener of bind.kafka only because no source names
// a Kafka listener.
func (c *Config) HasDefaultListener() bool { return c.defaultListener }

func (c *Config) noteNamed(from origins) {
	c.loaded, c.defaultListener = true, c.Bind.Kafka == "" && len(c.Listeners) == 0
	for _, s := range settings {
		if from[s.Key] != "" {
			c.named = append(c.named, s.Key)
		}
	}
}
