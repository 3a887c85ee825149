package policy

import (
	"slices"
	"strings"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/metadata/image"
)

// Declaration is what the configuration of one node says about the policy. It has no secrets.
type Declaration struct {
	Values   map[string]string `json:"values,omitempty"`   // of the settings that the node names
	Features []Feature         `json:"features,omitempty"` // sorted
	Exempt   []string          `json:"exempt,omitempty"`   // prefixes of the keys that cannot matter there
	Peers    int               `json:"peers,omitempty"`    // the length of [[peers]]
	Bucket   BucketAccess      `json:"bucket,omitempty"`

	// Outage says that a node with BucketOwned has failed to reach the bucket a short while ago.
	Outage bool `json:"outage,omitempty"`
	// Program says that a program has assigned the settings. It names a default by no longer assigning a value.
	Program bool `json:"program,omitempty"`
	// DefaultListener says that the node has a plaintext listener only because its configuration names none.
	DefaultListener bool `json:"default_listener,omitempty"`
	// Rescue says that the node has the RescueListener.
	Rescue bool `json:"rescue,omitempty"`
	// New says that the node has begun with an empty data directory, so it has never applied its defaults.
	New bool `json:"new,omitempty"`
	// Partial says that only the listeners are known, as of a node that has not answered.
	Partial bool `json:"partial,omitempty"`
}

// BucketAccess is what a node has found in the bucket. It is empty until the node has looked.
type BucketAccess string

// The values of BucketAccess.
const (
	BucketOwned   BucketAccess = "owned"   // The bucket belongs to this cluster.
	BucketUnowned BucketAccess = "unowned" // The bucket answers, and no node has seen the cluster own it.
	BucketFailing BucketAccess = "failing" // The bucket refuses the node, or is not the one that others see.
)

// RescueListener is the name of the listener through which an operator who is locked out gets in. It has to
// be on loopback and without a login, and the node's own access.super_users has to list User:ANONYMOUS.
const RescueListener = "rescue"

const anonymous = "User:ANONYMOUS"

var defaults = config.Default()

// Declare returns the declaration of a complete configuration.
func Declare(c *config.Config) Declaration {
	d := Declaration{
		Values: map[string]string{}, Peers: len(c.Peers), Program: !c.IsLoaded(),
		DefaultListener: c.HasDefaultListener(),
	}
	for key := range rules {
		if !strings.HasPrefix(key, oauthPrefix) && c.Names(key) {
			d.Values[key] = canonical(c, key)
		}
	}
	for _, issuer := range c.TokenIssuers() {
		d.addIssuer(c, issuer)
	}
	for _, listener := range c.KafkaListeners() {
		if isRescue(c, listener) {
			d.addRescue()
		} else {
			d.Features = append(d.Features, listenerFeatures(listener)...)
		}
	}
	d.Exempt = exemptions(c)
	d.Features = sorted(slices.DeleteFunc(append(d.Features, settingFeatures(c)...), d.isExempt))
	return d
}

func (d *Declaration) addIssuer(c *config.Config, issuer config.OAuth) {
	d.Features = append(d.Features, Feature{Key: keyIssuer, Value: issuer.Issuer})
	table := config.Config{OAuth: issuer}
	if issuer == c.OAuth {
		table = *c // Only [oauth] can name a default.
	}
	for key := range rules {
		if strings.HasPrefix(key, oauthPrefix) && table.Names(key) {
			d.Values[issuerKey(key, issuer.Issuer)] = canonical(&table, key)
		}
	}
}

func isRescue(c *config.Config, listener config.Listener) bool {
	return listener.Name == RescueListener && config.IsLoopback(listener.Bind) && !listener.RequiresAuth() &&
		slices.Contains(c.Access.Principals(), anonymous)
}

// addRescue keeps the anonymous super user out of the policy, where it would count on all listeners.
func (d *Declaration) addRescue() {
	d.Rescue = true
	others := slices.DeleteFunc(elements(d.Values[keySuperUsers], ";"), func(s string) bool {
		return s == anonymous
	})
	if d.Values[keySuperUsers] = strings.Join(others, ";"); len(others) == 0 {
		delete(d.Values, keySuperUsers)
	}
}

// exemptions returns the keys of the HTTP listeners that are off, and the certificates that loopback saves.
func exemptions(c *config.Config) (prefixes []string) {
	for _, port := range [][2]string{{AdminPort, c.Bind.Metrics}, {RegistryPort, c.Registry.Bind}} {
		if table, bind := port[0], port[1]; bind == config.Off {
			prefixes = append(prefixes, table)
		} else if config.IsLoopback(bind) {
			prefixes = append(prefixes, table+"tls.cert")
		}
	}
	return prefixes
}

// partialDeclaration describes a node by its registration, which may be nil.
func partialDeclaration(broker *image.Broker) Declaration {
	d := Declaration{Partial: true}
	if broker == nil {
		d.Exempt = []string{keyProtocol}
		return d
	}
	for _, endpoint := range broker.Listeners() {
		d.Features = append(d.Features,
			Feature{strings.ToLower(endpoint.Listener), keyProtocol, endpoint.SecurityProtocol})
	}
	return d
}

func (d Declaration) has(f Feature) bool { return slices.Contains(d.Features, f) }

// isExempt reports whether the node neither has nor lacks a feature.
func (d Declaration) isExempt(f Feature) bool {
	return d.Partial && f.Key != keyProtocol ||
		slices.ContainsFunc(d.Exempt, func(prefix string) bool { return strings.HasPrefix(f.Key, prefix) })
}

// concerns reports whether a setting exists on the node. Those of a token issuer need that issuer.
func (d Declaration) concerns(stored string) bool {
	_, issuer := splitKey(stored)
	return issuer == "" || d.has(Feature{Key: keyIssuer, Value: issuer})
}

// after returns the declaration as it replaces an earlier one of the same node. A program and an entry of
// [[issuers]] cannot tell a default from no value, so they name the default of what they have named before.
func (d Declaration) after(earlier Declaration) Declaration {
	d.Values, d.New = cloned(d.Values), false
	for stored := range earlier.Values {
		key, issuer := splitKey(stored)
		_, named := d.Values[stored]
		if !named && (d.Program && rules[key].guards || issuer != "") && d.concerns(stored) {
			d.Values[stored] = defaults.Get(key)
		}
	}
	if d.Bucket == "" && slices.ContainsFunc(d.Features, isBucket) {
		d.Bucket, d.Outage = earlier.Bucket, earlier.Outage
	}
	return d
}
