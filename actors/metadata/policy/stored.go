package policy

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
)

// version is that of the stored document.
const version = 1

// decode returns the policy in the configs of image.PolicyBroker.
func decode(stored image.Configs) (*Policy, error) {
	p := new(Policy)
	if err := json.Unmarshal([]byte(stored[image.PolicyDocument]), p); err != nil {
		return nil, fmt.Errorf("the stored settings of the cluster cannot be read: %w", err)
	}
	if p.Version != version {
		return nil, fmt.Errorf("the settings of the cluster are stored in version %d: upgrade this node", p.Version)
	}
	return p, nil
}

func (p *Policy) encode() string {
	text, err := json.Marshal(p)
	if err != nil {
		panic("BUG: " + err.Error())
	}
	return string(text)
}

// isBinding reports whether some node would delete or allow more if it applied only its own file.
func (p *Policy) isBinding() bool {
	keys := slices.Concat(p.namedKeys(), slices.Collect(maps.Keys(p.Values)), slices.Collect(maps.Keys(p.Set)))
	guardsAccess := func(f Feature) bool {
		return f.Key == keyIssuer || strings.HasPrefix(f.Key, AdminPort) || strings.HasPrefix(f.Key, RegistryPort)
	}
	return p.count(func(d Declaration) bool {
		return len(p.weakListeners(d)) > 0 || slices.ContainsFunc(p.lacking(d), guardsAccess) ||
			slices.ContainsFunc(keys, func(stored string) bool { return p.overrules(d, stored) })
	}) > 0
}

// overrules reports whether the cluster's value of a setting protects more than a node's own.
func (p *Policy) overrules(d Declaration, stored string) bool {
	own, named := d.Values[stored]
	if !named {
		own = p.defaultOf(stored)
	}
	r, value := ruleOf(stored), p.value(stored)
	if _, issuer := splitKey(stored); issuer != "" { // Another claim or prefix makes a token another user's.
		return d.concerns(stored) && (r.isWeaker(own, value) || r.stricter == nil && own != value)
	}
	return r.guards && r.isWeaker(own, value)
}

// request returns the request that stores the policy, unless another change has followed the given revision.
func (p *Policy) request(revision string) controller.AlterConfig {
	configs := p.staticConfigs()
	last, _ := strconv.ParseInt(revision, 10, 64) // The empty revision is 0.
	configs[image.PolicyRevision], configs[image.PolicyDocument] = itoa(last+1), p.encode()
	for _, node := range p.excluded() {
		configs[image.PolicyExcluded+itoa(node)] = "true"
	}
	if p.isBinding() {
		configs[image.PolicyBinding] = "true"
	}
	request := controller.AlterConfig{Broker: image.PolicyBroker, Replace: true}
	for _, name := range slices.Sorted(maps.Keys(configs)) {
		request.Changes = append(request.Changes,
			controller.Change{Name: name, Operation: controller.Set, Value: configs[name]})
	}
	return request
}
