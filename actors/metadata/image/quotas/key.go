package quotas

import (
	"math"

	"github.com/chronik-go/chronik/protocol"
)

// Key is a kind of quota. Its numeric values are private to this process: the metadata log and clients use
// names.
type Key uint8

// The keys that exist. All are rates per second on one broker.
const (
	ProducerByteRate Key = iota
	ConsumerByteRate
	RequestPercentage // percent of one CPU
	ControllerMutationRate
	ConnectionCreationRate
	keys // how many there are
)

var names = [keys]string{
	"producer_byte_rate", "consumer_byte_rate", "request_percentage", "controller_mutation_rate",
	"connection_creation_rate",
}

// String returns the name that clients use.
func (k Key) String() string {
	if k >= keys {
		return "unknown"
	}
	return names[k]
}

// KeyOf returns the key of a name, false if there is none.
func KeyOf(name string) (Key, bool) {
	for k, known := range names {
		if known == name {
			return Key(k), true
		}
	}
	return 0, false
}

// Check returns the key of the named quota if the entity may have it with this value. Otherwise it returns
// INVALID_REQUEST with the message of Kafka's controller.
func Check(e Entity, name string, value float64) (Key, error) {
	k, err := CheckKey(e, name)
	switch {
	case err != nil:
		return 0, err
	case math.IsNaN(value) || math.IsInf(value, 0):
		return 0, invalid("Quota %s must be a finite number", name)
	case value <= 0:
		return 0, invalid("Quota %s must be greater than 0", name)
	case k == RequestPercentage || k == ControllerMutationRate:
		return k, nil
	case value != math.Trunc(value):
		return 0, invalid("%s cannot be a fractional value.", name)
	case k == ConnectionCreationRate && value > math.MaxInt32:
		return 0, invalid("Proposed value for %s is too large for an INT.", name)
	case value > math.MaxInt64:
		return 0, invalid("Proposed value for %s is too large for a LONG.", name)
	}
	return k, nil
}

// CheckKey is Check for the removal of a quota, which has no value.
func CheckKey(e Entity, name string) (Key, error) {
	k, known := KeyOf(name)
	if ofAddress := e.IP.Given(); !known || ofAddress != (k == ConnectionCreationRate) {
		return 0, invalid("Invalid configuration key %s: %s can have %s", name, e, possible(ofAddress))
	}
	return k, nil
}

func possible(ofAddress bool) string {
	if ofAddress {
		return names[ConnectionCreationRate]
	}
	return "producer_byte_rate, consumer_byte_rate, request_percentage and controller_mutation_rate"
}

func invalid(format string, args ...any) error {
	return protocol.Errorf(protocol.InvalidRequest, format, args...)
}
