package topics

import (
	"slices"
	"strings"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/internal/slogbridge"
	"github.com/chronik-go/chronik/protocol"
)

// Log levels are broker configs that last until the broker stops (KIP-412). There is one logger here, called
// root as in Kafka: the fields of a line say which part of the broker has logged it.

const rootLogger = "root"

// logLevel is a level by its name in Kafka.
type logLevel struct {
	name  string
	level zerolog.Level
}

var logLevels = []logLevel{
	{"TRACE", zerolog.TraceLevel}, {"DEBUG", zerolog.DebugLevel}, {"INFO", zerolog.InfoLevel},
	{"WARN", zerolog.WarnLevel}, {"ERROR", zerolog.ErrorLevel}, {"FATAL", zerolog.FatalLevel},
}

// loggers describes the levels of a broker's loggers.
func (d configDescriber) loggers(name string) ([]describedEntry, error) {
	if err := checkBrokerID(d.env, name); err != nil {
		return nil, err
	}
	level := slogbridge.Level(d.env.Log)
	value := strings.ToUpper(level.String()) // of one that Kafka does not have
	for _, one := range logLevels {
		if one.level == level {
			value = one.name
		}
	}
	entry := kafkaconfig.Entry{
		Definition: &kafkaconfig.Definition{Name: rootLogger},
		Value:      value, Source: kafkaconfig.SourceLogger,
	}
	return []describedEntry{{entry, false}}, nil
}

// checkBrokerID returns an error unless name is the id of this broker.
func checkBrokerID(env *request.Env, name string) error {
	broker, allBrokers, err := kafkaconfig.ParseBroker(name)
	switch {
	case err != nil:
		return err
	case allBrokers:
		return protocol.Errorf(protocol.InvalidRequest, "Broker id must not be empty")
	case broker != env.NodeID:
		return protocol.Errorf(protocol.InvalidRequest, "Unexpected broker id, expected %d but received %s",
			env.NodeID, name)
	}
	return nil
}

// alterLoggers sets the log level if all changes in a are valid.
func alterLoggers(env *request.Env, a *alteration, validateOnly bool) error {
	if err := checkBrokerID(env, a.name); err != nil {
		return err
	}
	level := zerolog.NoLevel
	for _, one := range a.changes {
		if err := checkLogger(one); err != nil {
			return err
		}
		level = logLevels[levelNamed(one.Value)].level
	}
	switch {
	case level == zerolog.NoLevel || validateOnly:
		return nil
	case env.SetLogLevel == nil:
		return protocol.Errorf(protocol.InvalidConfig,
			"The program that this broker is a part of decides what is logged")
	}
	env.SetLogLevel(level)
	return nil
}

// checkLogger validates one change of a log level. The checks run in Kafka's order.
func checkLogger(one controller.Change) error {
	switch {
	case one.Operation != controller.Set && one.Operation != controller.Delete:
		return protocol.Errorf(protocol.InvalidRequest, "Levels of loggers can be set and nothing else")
	case one.Name != rootLogger:
		return protocol.Errorf(protocol.InvalidConfig, "Logger %s does not exist: there is one, %s", one.Name,
			rootLogger)
	case one.Operation == controller.Delete:
		return protocol.Errorf(protocol.InvalidConfig, "Removing the log level of the %s logger is not allowed",
			rootLogger)
	case levelNamed(one.Value) < 0:
		return protocol.Errorf(protocol.InvalidConfig, "Cannot set the log level of %s to %s as it is not a "+
			"supported log level. Valid log levels are TRACE, DEBUG, INFO, WARN, ERROR and FATAL", one.Name, one.Value)
	}
	return nil
}

// levelNamed returns the index of name in logLevels, or -1.
func levelNamed(name string) int {
	return slices.IndexFunc(logLevels, func(one logLevel) bool { return one.name == name })
}
