package imports

import (
	"context"
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/internal/admintag"
)

// lacksRegistryFor reports whether a topic config turns on schema validation although the cluster's schema
// registry is off. A topic with that config would refuse the records of all producers.
func (c *cluster) lacksRegistryFor(ctx context.Context, key, value string) (bool, error) {
	if !kafkaconfig.SchemaValidationOf(map[string]string{key: value}).Enabled() {
		return false, nil
	}
	request := kmsg.NewPtrDescribeClusterRequest()
	admintag.Endpoint{}.AddTo(&request.UnknownTags)
	response, err := request.RequestWith(ctx, c.client)
	if err == nil {
		err = kerr.ErrorForCode(response.ErrorCode)
	}
	if err != nil {
		return false, fmt.Errorf("look for its schema registry: %w", err)
	}
	return admintag.FindRegistry(&response.UnknownTags) == "", nil
}
