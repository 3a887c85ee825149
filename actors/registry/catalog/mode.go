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

// Mode returns the mode that is stored for exactly this subject.
func (c *Catalog) Mode(subject string) (Mode, bool) { return c.modes.get(subject) }

// EffectiveMode returns the mode that applies to a subject.
func (c *Catalog) EffectiveMode(subject string) Mode {
	mode, _ := c.modes.get(subject)
	for _, scope := range parentScopes(subject) {
		if inherited, _ := c.modes.get(scope); mode == "" || inherited == ReadOnlyOverride {
			mode = inherited
		}
	}
	return cmp.Or(mode, ReadWrite)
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

// DeleteMode removes the mode of a subject.
func (c *Catalog) DeleteMode(subject string) ([]Record, error) {
	if _, found := c.modes.get(subject); !found && subject != "" {
		return nil, subjectNotFound(subject)
	}
	return c.withRepairs(c.tombstones(key{kind: kindMode, subject: subject}.String())...), nil
}

func (c *Catalog) coversLiveVersions(subject string) bool {
	switch {
	case subject == "" || subject == globalScope:
		return c.live.Len() > 0
	case IsScope(subject):
		return first(c.WithPrefix(subject, Live)) != nil
	}
	return c.HasSubject(subject, Live)
}

func (c *Catalog) checkWritable(subject string) error {
	switch mode := c.EffectiveMode(subject); {
	case mode == ReadWrite || mode == Import:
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
	if err != nil {
		return fmt.Errorf("unknown mode %.40q", value.Mode)
	}
	b.state.modes.set(subject, mode)
	return nil
}
