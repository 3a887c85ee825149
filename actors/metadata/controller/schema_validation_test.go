package controller_test

import (
	"testing"

	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/protocol"
)

func TestInternalTopicsHaveNoSchemaValidation(t *testing.T) {
	create := func(name string) any {
		return controller.CreateTopic{Name: name, Partitions: 1, ReplicationFactor: 1, Configs: map[string]*string{kafkaconfig.ValueValidation: new("id")}}
	}
	w := newWorld(t, 2, nil)
	w.do(create("orders"))
	w.refuses(create(image.AuditTopic), protocol.InvalidConfig, "The internal topic __chronik_audit cannot have schema validation.")
}
