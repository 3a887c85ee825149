package policy

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"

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
	for _, stored := range slices.Concat(slices.Collect(maps.Keys(p.Values)), slices.Collect(maps.Keys(p.Set))) {
		_, issuer := splitKey(stored)
		r := ruleOf(stored)
		for _, d := range p.Nodes {
			own, named := d.Values[stored]
			if !named {
				own = p.defaultOf(stored)
			}
			if (r.guards || issuer != "") && d.concerns(stored) && r.isWeaker(own, p.value(stored)) {
				return true
			}
		}
	}
	return p.count(func(d Declaration) bool { return len(p.weakListeners(d)) > 0 }) > 0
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
