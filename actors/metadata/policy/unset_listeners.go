package policy

import (
	"errors"
	"slices"
	"strings"

	"github.com/chronik-go/chronik/actors/metadata/controller"
)

// KeyListeners is the key with which config unset gives up the protected listeners for the default one. A
// file without listeners may be an accident or a rollback, and only an administrator can tell which.
const KeyListeners = "listeners"

// unsetListeners returns the request after which the cluster requires no listener that keeps a default
// listener closed. Such a listener is required again as soon as all nodes have it.
func (s *State) unsetListeners() ([]controller.AlterConfig, error) {
	if s.Policy.count(s.Policy.closesDefaultListener) == 0 {
		return nil, errors.New("no node keeps its default listener closed; to change listeners, change the files " +
			"of all nodes, and restart them one by one")
	}
	next := s.Policy.clone()
	next.Required = slices.DeleteFunc(slices.Clone(next.Required), func(f Feature) bool {
		return f.Listener != "" && protectionOf(s.Policy.Required, f.Listener) != protection{}
	})
	next.updateRequired()
	return []controller.AlterConfig{next.request(s.revision)}, nil
}

func (p *Policy) closesDefaultListener(d Declaration) bool {
	return d.DefaultListener && len(p.weakListeners(d)) > 0
}

// listenersEntry has the names of the required listeners.
func (p *Policy) listenersEntry() Entry {
	var names []string
	for _, f := range p.Required {
		if isListener(f) {
			names = append(names, f.Listener)
		}
	}
	return Entry{Key: KeyListeners, Value: strings.Join(names, ","), Origin: FromFiles, FilesOnly: true}
}
