package cluster

import (
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image/features"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/protocol"
)

// APIVersions, versions 0-5
//
//	1    throttle time
//	3    flexible, but for the response header; the client names its software (KIP-511); features (KIP-584)
//	4    features whose lowest level is 0 (KAFKA-17011)
//	5    the client names the cluster and broker that it expects, and rebootstraps on a mismatch
//
// A version that is not served never gets here: the connection answers it in version 0 with
// UNSUPPORTED_VERSION.
func APIVersions(env *request.Env, _ request.Client, r *protocol.Request) kmsg.Response {
	body := r.Body.(*kmsg.ApiVersionsRequest)
	response := kmsg.NewPtrApiVersionsResponse()
	named := validSoftwareName(body.ClientSoftwareName) && validSoftwareName(body.ClientSoftwareVersion)
	if body.Version >= 3 && !named {
		response.ErrorCode = int16(protocol.InvalidRequest)
		return response
	}
	if code := checkIdentity(env, body); code != protocol.None {
		response.ErrorCode = int16(code)
		return response
	}
	for _, row := range protocol.Versions() {
		if !advertised(env, row.Key) {
			continue
		}
		one := kmsg.NewApiVersionsResponseApiKey()
		one.ApiKey, one.MinVersion, one.MaxVersion = row.Key, row.Min, row.Max
		response.ApiKeys = append(response.ApiKeys, one)
	}
	addFeatures(env, response, body.Version)
	return response
}

// advertised reports whether an API is advertised. The telemetry APIs (KIP-714) are advertised only while
// there is a client metrics subscription, because some clients open another connection for them.
func advertised(env *request.Env, key int16) bool {
	reports := key == int16(kmsg.GetTelemetrySubscriptions) || key == int16(kmsg.PushTelemetry)
	return !reports || env.Image().ClientMetrics().Len() > 0
}

// checkIdentity returns an error code unless this is the broker that the client meant to reach. The client
// sends the ids of the cluster and of the broker, or none if it does not know them yet.
func checkIdentity(env *request.Env, body *kmsg.ApiVersionsRequest) protocol.Code {
	const unknown = -1
	switch cluster := env.Image().ClusterID(); {
	case body.Version < 5 || body.ClusterID == nil && body.NodeID == unknown:
		return protocol.None
	case body.ClusterID == nil || body.NodeID == unknown:
		return protocol.InvalidRequest
	case cluster != "" && *body.ClusterID != cluster, body.NodeID != env.NodeID:
		return protocol.RebootstrapRequired
	}
	return protocol.None
}

// validSoftwareName reports whether a text has the form of KIP-511: letters, digits, dots and dashes, and at
// both ends a letter or digit.
func validSoftwareName(text string) bool {
	for i := range len(text) {
		c := text[i]
		alphanumeric := c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c >= '0' && c <= '9'
		inner := i > 0 && i < len(text)-1 && (c == '.' || c == '-')
		if !alphanumeric && !inner {
			return false
		}
	}
	return text != ""
}

// addFeatures adds the levels that this broker supports and those that the cluster has finalized. Clients
// before version 4 cannot read a feature whose lowest level is 0, so it is left out for them.
func addFeatures(env *request.Env, response *kmsg.ApiVersionsResponse, version int16) {
	served := features.Supported()
	for _, name := range served.Names() {
		if version < 4 && served[name].Min == 0 {
			continue
		}
		one := kmsg.NewApiVersionsResponseSupportedFeature()
		one.Name, one.MinVersion, one.MaxVersion = name, int16(served[name].Min), int16(served[name].Max)
		response.SupportedFeatures = append(response.SupportedFeatures, one)
	}
	current := env.Image()
	levels := current.Features()
	response.FinalizedFeaturesEpoch = int64(current.Version())
	for _, name := range slices.Sorted(maps.Keys(levels)) {
		one := kmsg.NewApiVersionsResponseFinalizedFeature()
		one.Name, one.MinVersionLevel, one.MaxVersionLevel = name, int16(levels[name]), int16(levels[name])
		response.FinalizedFeatures = append(response.FinalizedFeatures, one)
	}
}
