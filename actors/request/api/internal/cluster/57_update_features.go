package cluster

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image/features"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/api/internal/common"
	"github.com/chronik-go/chronik/actors/request/call"
	"github.com/chronik-go/chronik/protocol"
)

// UpdateFeatures, versions 0-2 (KIP-584)
//
//	1    kinds of downgrade instead of a switch, and dry runs (KIP-778)
//	2    one error code for all features (KIP-1022)
//
// Either all features are updated or none. The switch of version 0 that allows a downgrade has no effect, as
// with Kafka's controllers; neither has the second of two updates of one feature.
func UpdateFeatures(env *request.Env, _ request.Client, r *protocol.Request) call.Task {
	body := r.Body.(*kmsg.UpdateFeaturesRequest)
	update := controller.UpdateFeatures{ValidateOnly: body.ValidateOnly}
	task := common.NewChangeTask(env, env.Timeout(body.TimeoutMillis))
	var names []string
	seen := map[string]bool{}
	for _, one := range body.FeatureUpdates {
		if seen[one.Feature] {
			continue
		}
		seen[one.Feature] = true
		names = append(names, one.Feature)
		direction := features.Upgrade(one.UpgradeType)
		if body.Version == 0 {
			direction = features.UpgradeOnly
		}
		update.Updates = append(update.Updates, features.Update{
			Name: one.Feature, Level: int32(one.MaxVersionLevel), Upgrade: direction,
		})
	}
	task.Items = []common.Change{{Request: update}}
	task.Respond = func(items []common.Change) kmsg.Response {
		return featureResponse(body.Version, names, items)
	}
	return task
}

// featureResponse builds the response from the single item, which updates all the named features.
func featureResponse(version int16, names []string, items []common.Change) kmsg.Response {
	response := kmsg.NewPtrUpdateFeaturesResponse()
	if err := items[0].Outcome(); err != nil {
		response.ErrorCode, response.ErrorMessage = int16(protocol.CodeOf(err)), protocol.MessageOf(err)
		return response
	}
	for _, name := range names {
		if version < 2 {
			one := kmsg.NewUpdateFeaturesResponseResult()
			one.Feature, one.ErrorMessage = name, new(protocol.None.String())
			response.Results = append(response.Results, one)
		}
	}
	return response
}
