package policy

import (
	"fmt"
	"slices"

	"github.com/chronik-go/chronik/actors/metadata/image"
)

// Saved is a setting as a backup keeps it. The fields are those of Entry.
type Saved struct{ Key, Issuer, Value, Origin string }

func (s Saved) storedKey() string {
	if s.Issuer == "" {
		return s.Key
	}
	return issuerKey(s.Key, s.Issuer)
}

// Save returns the settings for a backup, with the defaults, since a new cluster may be weaker than those.
// It returns none of a provisional policy, whose values all come from files or dynamic configs.
func (s *State) Save(i *image.Image) (all []Saved) {
	for _, e := range s.Entries(i) {
		if s.IsStored() && !e.FilesOnly {
			all = append(all, Saved{e.Key, e.Issuer, e.Value, e.Origin})
		}
	}
	return all
}

// IsComplete reports whether the policy follows from the declarations of all members.
func (s *State) IsComplete() bool { return !s.Unknown && len(s.unheard) == 0 }

// Restoration is what a restore does with the settings of a backup.
type Restoration struct {
	// State is the state after the restore. If Changed is set, its Request stores all values at once, so that
	// ACLs never apply without their super users.
	State   *State
	Changed bool
	// Omitted names the dynamic configs of all brokers that must not be restored. The caller sets the others.
	Omitted []string

	Restored, Skipped, Weaker []string // a phrase for each setting
}

// Restore plans to bring back the values that no file of the old cluster has carried, with their origins.
// After the restore it returns the same phrases, and no change.
func (s *State) Restore(i *image.Image, all []Saved) Restoration {
	next := *s
	next.Policy = s.Policy.clone()
	result := Restoration{State: &next}
	for _, saved := range all {
		stored, r := saved.storedKey(), rules[saved.Key]
		if saved.Origin == FromCommand || saved.Origin == Inherited {
			if result.add(s, i, saved) {
				continue
			}
		}
		unused := slices.ContainsFunc(all, func(o Saved) bool { return o.Key == r.under && o.Value == "false" })
		if !s.has(saved) || unused || !r.guards && saved.Issuer == "" {
			continue
		}
		if value := s.entry(i, stored).Value; r.isWeaker(value, saved.Value) {
			result.Weaker = append(result.Weaker, fmt.Sprintf("%s=%s (was %q)", stored, value, saved.Value))
		}
	}
	next.apply()
	result.Changed = next.Policy.encode() != s.Policy.encode()
	return result
}

// add restores or skips a setting, and reports whether the cluster will have its value.
func (result *Restoration) add(s *State, i *image.Image, saved Saved) bool {
	stored, r := saved.storedKey(), rules[saved.Key]
	dynamic := saved.Origin == FromCommand && r.isDynamic()
	reason := s.whyNotRestored(i, saved, dynamic)
	switch {
	case reason != "" && dynamic:
		result.Omitted = append(result.Omitted, r.kafka)
	case reason != "" || dynamic:
	case saved.Origin == FromCommand:
		result.State.Policy.Set[stored] = saved.Value
	default:
		result.State.Policy.Values[stored] = saved.Value
	}
	if reason == "" || s.has(saved) && s.entry(i, stored).Value == saved.Value {
		result.Restored = append(result.Restored, stored+"="+saved.Value)
		return true
	}
	result.Skipped = append(result.Skipped, fmt.Sprintf("%s=%s (%s)", stored, saved.Value, reason))
	return false
}

// has reports whether this version knows a setting, and this cluster its token issuer.
func (s *State) has(saved Saved) bool {
	_, known := rules[saved.Key]
	return known && (saved.Issuer == "" || slices.Contains(s.Policy.issuers(), saved.Issuer))
}

func (s *State) whyNotRestored(i *image.Image, saved Saved, dynamic bool) string {
	if !s.has(saved) {
		return "this cluster has no such setting"
	}
	r, current := rules[saved.Key], s.entry(i, saved.storedKey())
	protects := (r.guards || r.grows || saved.Issuer != "") &&
		(r.under == "" || s.Policy.value(r.under) == "true")
	switch {
	case current.Origin == FromCommand || len(current.Files) > 0:
		return "this cluster has its own value"
	case protects && r.isWeaker(saved.Value, current.Value):
		return "it would weaken this cluster"
	case r.grows && magnitude(saved.Value) > int64(i.MemberCount()):
		return "this cluster has too few nodes"
	case dynamic: // It has Kafka's bounds, which the caller checks.
		return ""
	}
	if _, err := s.validate(saved.Key, saved.Value); err != nil {
		return err.Error()
	}
	return ""
}

// isWeaker reports whether a value deletes or allows anything that another does not.
func (r rule) isWeaker(value, other string) bool {
	return r.stricter != nil && r.stricter(value, other) != value
}
