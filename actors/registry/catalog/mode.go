package catalog

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strings"
)

// Mode says which changes a subject, a context or the registry accepts.
type Mode string

// The modes.
const (
	ReadWrite        Mode = "READWRITE"
	ReadOnly         Mode = "READONLY"
	ReadOnlyOverride Mode = "READONLY_OVERRIDE" // also for subjects that have a mode of their own
	Import           Mode = "IMPORT"            // clients choose IDs, and compatibility is not checked
	// Forward comes only from Confluent's registry, which passes writes on in that mode. Here it is ReadWrite.
	Forward Mode = "FORWARD"
)

type modeValue struct {
	Subject string `json:"subject,omitempty"`
	Mode    Mode   `json:"mode"`
}

// ParseMode returns the mode that text names, ignoring letter case and surrounding spaces.
func ParseMode(text string) (Mode, error) {
	switch mode := Mode(strings.ToUpper(strings.TrimSpace(text))); mode {
	case ReadWrite, ReadOnly, ReadOnlyOverride, Import:
		return mode, nil
	}
	return "", Errorf(CodeInvalidMode,
		"Invalid mode. Valid values are READWRITE, READONLY, READONLY_OVERRIDE and IMPORT.")
}

// Mode returns the mode that is set for exactly this subject. DefaultContext and the scope of all contexts
// always have one.
func (c *Catalog) Mode(subject string) (Mode, bool) {
	mode, found := c.modes.get(subject)
	if !found && (subject == "" || subject == globalScope) {
		return ReadWrite, true
	}
	return mode, found
}

// EffectiveMode returns the mode that applies to a subject.
func (c *Catalog) EffectiveMode(subject string) Mode {
	mode, _ := c.modes.get(subject)
	for _, scope := range parentScopes(subject) {
		inherits := mode == "" && (scope != "" || ContextOf(subject) == DefaultContext || !c.hasGlobalMode())
		if inherited, _ := c.modes.get(scope); inherits || inherited == ReadOnlyOverride {
			mode = inherited
		}
	}
	return cmp.Or(mode, ReadWrite)
}

// hasGlobalMode reports whether the scope of all contexts has a mode. If so, the mode of "" is only that of
// DefaultContext, as in Confluent's registry. If not, it is the mode of the whole registry.
func (c *Catalog) hasGlobalMode() bool {
	_, found := c.modes.get(globalScope)
	return found
}

// SetMode sets the mode of a subject. Without force, Import is refused where live versions exist.
func (c *Catalog) SetMode(subject string, mode Mode, force bool) ([]Record, error) {
	if !isValidName(subject) {
		return nil, invalidSubject(subject)
	}
	if mode == Import && !force && c.EffectiveMode(subject) != Import && c.coversLiveVersions(subject) {
		return nil, Errorf(CodeNotPermitted, "Cannot import since found existing subjects")
	}
	return c.withRepairs(key{kind: kindMode, subject: subject}.record(modeValue{subject, mode})), nil
}

// ClearMode removes the mode of a subject, if it has one. For a context, recursive also removes the modes of
// its subjects.
func (c *Catalog) ClearMode(subject string, recursive bool) (records []Record) {
	remove := func(subject string) {
		records = append(records, c.tombstones(key{kind: kindMode, subject: subject}.String())...)
	}
	if _, found := c.modes.get(subject); found || subject == "" {
		remove(subject)
	}
	if recursive && IsScope(subject) {
		for other := range c.modes.from(subject) {
			if !strings.HasPrefix(other, subject) {
				break
			}
			if other != subject && ContextOf(other) == ContextOf(subject) {
				remove(other)
			}
		}
	}
	if len(records) == 0 {
		return nil
	}
	return c.withRepairs(records...)
}

func (c *Catalog) coversLiveVersions(subject string) bool {
	switch {
	case subject == globalScope || subject == "" && !c.hasGlobalMode():
		return c.live.Len() > 0
	case IsScope(subject):
		return first(c.WithPrefix(subject, Live)) != nil
	}
	return c.HasSubject(subject, Live)
}

func (c *Catalog) checkWritable(subject string) error {
	switch mode := c.EffectiveMode(subject); {
	case mode == ReadWrite || mode == Import || mode == Forward:
		return nil
	case subject == "":
		return Errorf(CodeNotPermitted, "The registry is in read-only mode")
	}
	return Errorf(CodeNotPermitted, "Subject %s is in read-only mode", subject)
}

func (b *Builder) applyMode(subject string, data []byte) error {
	var value modeValue
	if err := json.Unmarshal(data, &value); err != nil {
		return err
	}
	mode, err := ParseMode(string(value.Mode))
	if value.Mode == Forward {
		mode = Forward
	} else if err != nil {
		return fmt.Errorf("unknown mode %.40q", value.Mode)
	}
	b.state.modes.set(subject, mode)
	return nil
}
