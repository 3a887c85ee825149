package serveronly

import "fmt"

// Slot holds the implementation of a feature, if the program has one. The zero value is empty.
type Slot[T any] struct{ value *T }

// Fill sets the implementation. Only init functions call it.
func (s *Slot[T]) Fill(value T) { s.value = &value }

// Get returns the implementation. If the program has none, the error names the setting that asks for it.
func (s *Slot[T]) Get(setting string) (value T, err error) {
	if s.value == nil {
		return value, fmt.Errorf("%s needs chronik-server: an embedded node does not have this feature", setting)
	}
	return *s.value, nil
}
