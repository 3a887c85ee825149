package config

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"
)

const listenerVariablePrefix = "CHRONIK_LISTENERS_"

// listenerKeys are the keys of a listener that variables set as they are. Only advertise is missing.
var listenerKeys = []string{
	"name", "bind", "sasl", "users", "tls.cert", "tls.key", "tls.clients", "tls.ca", "tls.names",
	"tls.password", "tls.key_password", "tls.ca_password", "tls.crl", "tls.min_version",
}

// variable returns the name of the environment variable for a key of the listener.
func (l *Listener) variable(key string) string {
	underscores := strings.NewReplacer("-", "_", ".", "_")
	return listenerVariablePrefix + strings.ToUpper(underscores.Replace(l.Name+"_"+key))
}

// applyListenerVariables adds a listener for each CHRONIK_LISTENERS_<NAME>_BIND with a new name, and sets the
// keys of all listeners. It returns the variables that these listeners can have. Any other one is an error,
// since a misspelled variable for SASL or TLS would leave a port open.
func (c *Config) applyListenerVariables(values map[string]string, from origins, found *problems) []string {
	names := slices.DeleteFunc(slices.Sorted(maps.Keys(values)), func(name string) bool {
		return !strings.HasPrefix(name, listenerVariablePrefix)
	})
	for _, name := range names {
		listener, binds := strings.CutSuffix(strings.TrimPrefix(name, listenerVariablePrefix), "_BIND")
		if binds && !slices.ContainsFunc(c.Listeners, func(l Listener) bool { return l.variable("bind") == name }) {
			c.Listeners = append(c.Listeners, Listener{Name: strings.ToLower(listener)})
		}
	}
	var known []string
	for i, listener := range c.Listeners {
		known = append(known, listener.variable("advertise"))
		for _, key := range listenerKeys {
			name, entry := listener.variable(key), entryKey(listenersKey, i)
			known = append(known, name)
			if place := (secretPlace{listenersKey, i, key}); place.exists() {
				known = append(known, name+fileVariableSuffix)
				if c.applyFileVariable(place, name, values, found) {
					from.add(entry, strings.TrimPrefix(from[entry]+", environment "+name+fileVariableSuffix, ", "))
				}
			}
			if values[name] == "" {
				continue
			}
			from.add(entry, strings.TrimPrefix(from[entry]+", environment "+name, ", "))
			if err := c.Listeners[i].set(key, values[name]); err != nil {
				found.add("environment "+name, listenersKey+"."+key, err.Error())
			}
		}
	}
	for _, name := range names {
		if !slices.Contains(known, name) && !strings.HasSuffix(name, "_ADVERTISE") {
			found.add("environment "+name, listenersKey, "names no key of a listener; a new listener needs "+
				listenerVariablePrefix+"<NAME>_BIND, and the keys are advertise, "+strings.Join(listenerKeys, ", "))
		}
	}
	return known
}

func (l *Listener) set(key, text string) error {
	field, _ := fieldOf(reflect.ValueOf(l).Elem(), key) // The key is among listenerKeys.
	if place := (secretPlace{list: listenersKey, key: key}); place.exists() {
		return setSecret(field, place.String(), text)
	}
	switch key {
	case "sasl":
		l.SASL = strings.Split(clean(text), ",")
		for i := range l.SASL {
			l.SASL[i] = clean(l.SASL[i])
		}
		return nil
	case "name":
		if renamed := (Listener{Name: clean(text)}); renamed.variable(key) != l.variable(key) {
			return fmt.Errorf("%q may differ from %s only in letter case, dots and hyphens", renamed.Name, l.Name)
		}
	}
	return setField(field, "text", clean(text))
}

// applyAdvertiseVariables lets nodes that share a file advertise different addresses. It needs the node id.
func (c *Config) applyAdvertiseVariables(source *Source, found *problems) {
	for i := range c.Listeners {
		name := c.Listeners[i].variable("advertise")
		text := variable(source.Environ, name)
		if text == "" {
			continue
		}
		address, err := addressOfNode(text, c.NodeID)
		if err != nil {
			found.add("environment "+name, listenersKey+".advertise", err.Error())
			continue
		}
		c.Listeners[i].Advertise = address
		key := entryKey(listenersKey, i)
		source.origins.add(key, source.origins[key]+", environment "+name)
	}
}

// addressOfNode reads one address, or picks the node's own from ID=ADDRESS,ID=ADDRESS. The list is for nodes
// that share their environment too, as the pods of a StatefulSet do.
func addressOfNode(text string, node int32) (string, error) {
	if !strings.Contains(text, "=") {
		return text, nil
	}
	var own []string
	for entry := range strings.SplitSeq(text, ",") {
		number, address, _ := strings.Cut(entry, "=")
		id, err := strconv.Atoi(trim(number))
		if err != nil || trim(address) == "" {
			return "", fmt.Errorf("%q is not ID=HOST:PORT", entry)
		}
		if id == int(node) {
			own = append(own, trim(address))
		}
	}
	if len(own) != 1 {
		return "", fmt.Errorf("has %d addresses for node %d; give it one", len(own), node)
	}
	return own[0], nil
}
