package config

import (
	"fmt"
	"strconv"
	"strings"
)

// advertiseVariable returns the name of the environment variable that replaces the listener's advertise.
func (l *Listener) advertiseVariable() string {
	return "CHRONIK_LISTENERS_" + strings.ToUpper(strings.NewReplacer("-", "_", ".", "_").Replace(l.Name)) +
		"_ADVERTISE"
}

// applyAdvertiseVariables lets nodes that share a file advertise different addresses. It needs the node id.
func (c *Config) applyAdvertiseVariables(source *Source, found *problems) {
	for i := range c.Listeners {
		name := c.Listeners[i].advertiseVariable()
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
