package policy

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	kafka "github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
)

// Change is what config set or config unset asks for.
type Change struct {
	Key    string // of a setting, or the name of its broker config, which takes Kafka's units
	Issuer string // for a key of [oauth]; it may be empty if the cluster has one issuer
	Value  string
	Unset  bool // The files decide again, or else the default does.
}

// Plan is a valid Change.
type Plan struct {
	// Requests have to be submitted in order. If one fails with protocol.InvalidUpdateVersion, another change
	// has come first, and the Change has to be planned again.
	Requests      []controller.AlterConfig
	Before, After Entry
	Image         *image.Image // as it will be
	State         *State       // as it will be
	// OldImage and OldState are what the plan has started from.
	OldImage *image.Image
	OldState *State
}

var errNotStored = errors.New("the settings of the cluster can be changed as soon as all nodes have started")

// Plan checks a change. Its errors are worded for operators.
func (v *View) Plan(change Change) (Plan, error) {
	in := inputs{caughtUp: true, image: v.metadata.Image(), heard: v.heard.Load()}
	s := v.derive(in)
	if !s.IsStored() || s.Err != nil {
		return Plan{}, errNotStored
	}
	stored, requests, err := s.prepare(change)
	if err != nil {
		return Plan{}, err
	}
	plan := Plan{Requests: requests, Before: s.entry(in.image, stored)}
	plan.OldImage, plan.OldState = in.image, s
	planner, err := controller.NewPlanner(s.Config.NodeID, nil, nil)
	if err != nil {
		return Plan{}, err
	}
	for _, request := range plan.Requests {
		planned, err := planner.Plan(in.image, request)
		if err != nil {
			return Plan{}, err
		}
		in.image = planned.Next
	}
	plan.Image, plan.State = in.image, v.derive(in)
	if plan.After = plan.State.entry(in.image, stored); ruleOf(stored).grows {
		err = plan.checkReplication()
	}
	return plan, err
}

// prepare returns the stored key of a change, and its requests.
func (s *State) prepare(change Change) (string, []controller.AlterConfig, error) {
	if key, _ := SettingOf(change.Key, ""); key == KeyListeners && change.Unset {
		requests, err := s.unsetListeners()
		return key, requests, err
	}
	stored, value, err := s.parse(change)
	if err != nil {
		return "", nil, err
	}
	return stored, s.requests(stored, value, change.Unset), nil
}

// parse returns the stored key and the canonical value of a change.
func (s *State) parse(change Change) (stored, value string, err error) {
	key, value := SettingOf(change.Key, change.Value)
	if _, inheritable := rules[key]; !inheritable {
		return "", "", whyNotSettable(key)
	}
	if stored = key; strings.HasPrefix(key, oauthPrefix) {
		issuers := s.Policy.issuers()
		if change.Issuer == "" && len(issuers) == 1 {
			change.Issuer = issuers[0]
		}
		if !slices.Contains(issuers, change.Issuer) {
			return "", "", fmt.Errorf("%s needs one of the token issuers that the files name: %q", key, issuers)
		}
		stored = issuerKey(key, change.Issuer)
	}
	if !change.Unset {
		value, err = s.validate(key, value)
	}
	return stored, value, err
}

func whyNotSettable(key string) error {
	for _, setting := range config.Settings() {
		if setting.Key == key && setting.Scope == config.NodeScope {
			return fmt.Errorf("%s belongs to each node: change it in the node's file, and restart the node", key)
		} else if setting.Key == key {
			return fmt.Errorf("%s needs files or credentials on each node: change it in the files of all nodes, "+
				"and restart them one by one", key)
		}
	}
	return new(config.Config).Set(key, "") // The error names the nearest key.
}

// validate checks a value as that of a file, and returns its canonical form.
func (s *State) validate(key, value string) (string, error) {
	c := defaults
	c.Bind.Raft, c.DataDir, c.Limits = "localhost", s.Config.DataDir, s.Config.Limits
	c.Remote.URL = s.Config.Remote.URL
	if key == keyMinInsync {
		c.ReplicationFactor = 1<<15 - 1 // checkReplication compares the two values.
	}
	if err := c.Set(key, value); err != nil {
		return "", err
	}
	if rules[key].grows && c.Get(key) == "0" {
		return "", fmt.Errorf("%s: config unset restores the default", key)
	}
	if _, err := c.Complete(); err != nil {
		return "", err
	}
	if reasons := append(c.Access.UnusableSuperUsers(), kafka.CheckStatic(KafkaConfigs(&c))...); reasons != nil {
		return "", fmt.Errorf("%s: %s", key, reasons[0])
	}
	return canonical(&c, key), nil
}

// requests changes the policy before the dynamic config that hides it, so that an interrupted config unset
// leaves the value as it was.
func (s *State) requests(stored, value string, unset bool) []controller.AlterConfig {
	next, r := s.Policy.clone(), ruleOf(stored)
	dynamic := controller.Change{Name: r.kafka, Operation: controller.Delete}
	switch files := next.votes(stored); {
	case unset && len(files) > 0:
		delete(next.Set, stored)
		next.Values[stored] = files.resolve(r, next.value(stored))
	case unset:
		delete(next.Set, stored)
		delete(next.Values, stored)
	case r.isDynamic():
		dynamic.Operation, dynamic.Value = controller.Set, r.toKafka(value)
	default:
		next.Set[stored] = value
	}
	requests := []controller.AlterConfig{next.request(s.revision)}
	if r.isDynamic() {
		requests = append(requests, controller.AlterConfig{AllBrokers: true, Changes: []controller.Change{dynamic}})
	}
	return requests
}

// checkReplication refuses a change after which new topics could not be created or written.
func (p Plan) checkReplication() error {
	factor, minimum := p.State.entry(p.Image, keyReplication).Value, p.State.entry(p.Image, keyMinInsync).Value
	switch key, nodes := p.After.Key, p.Image.MemberCount(); {
	case p.After.Origin == FromCommand && magnitude(p.After.Value) > int64(nodes):
		return fmt.Errorf("%s: %s is more than the number of nodes, %d", key, p.After.Value, nodes)
	case (key == keyReplication || key == keyMinInsync) && magnitude(minimum) > magnitude(factor):
		return fmt.Errorf("%s, %s, would be more than %s, %s", keyMinInsync, minimum, keyReplication, factor)
	}
	return nil
}
