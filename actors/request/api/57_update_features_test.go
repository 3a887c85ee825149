package api

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image/features"
	"github.com/chronik-go/chronik/protocol"
)

func updateFeature(c *testCluster, version int16, name string, level int16, kind int8, dry bool,
) *kmsg.UpdateFeaturesResponse {
	r := kmsg.NewPtrUpdateFeaturesRequest()
	r.Version, r.ValidateOnly = version, dry
	one := kmsg.NewUpdateFeaturesRequestFeatureUpdate()
	one.Feature, one.MaxVersionLevel, one.UpgradeType = name, level, kind
	r.FeatureUpdates = append(r.FeatureUpdates, one, one) // the second one is ignored
	return ask[*kmsg.UpdateFeaturesResponse](c.host, r)
}

// withFeatures returns a cluster whose brokers serve what this program does.
func withFeatures(t *testing.T) *testCluster {
	c := newCluster(t, nil)
	for id := int32(1); id <= 2; id++ {
		c.serves(id, features.Supported())
	}
	return c
}

func TestFeaturesAreUpdated(t *testing.T) {
	versions(t, kmsg.UpdateFeatures, func(t *testing.T, version int16) {
		c := withFeatures(t)
		if version > 0 {
			dry := updateFeature(c, version, features.MetadataVersion, 20, 1, true)
			wantCode(t, "dry run", dry.ErrorCode, protocol.None)
			if c.image.Feature(features.MetadataVersion) != 0 {
				t.Error("a dry run made a change")
			}
		}
		got := updateFeature(c, version, features.MetadataVersion, 20, 1, false)
		wantCode(t, "update", got.ErrorCode, protocol.None)
		if level := c.image.Feature(features.MetadataVersion); level != 20 {
			t.Errorf("got level %d, want 20", level)
		}
		if got.ErrorMessage != nil {
			t.Errorf("got message %q", *got.ErrorMessage)
		}
		if told := len(got.Results) == 1 && got.Results[0].Feature == features.MetadataVersion; told != (version < 2) {
			t.Errorf("got results %+v", got.Results)
		}
		told := ask[*kmsg.ApiVersionsResponse](c.host, versionsRequest(3, "test", "1.0"))
		if len(told.FinalizedFeatures) != 1 || told.FinalizedFeatures[0].MaxVersionLevel != 20 {
			t.Errorf("ApiVersions tells %+v", told.FinalizedFeatures)
		}
	})
}

func TestFeatureUpdatesThatCannotBeAreRefusedAsAWhole(t *testing.T) {
	versions(t, kmsg.UpdateFeatures, func(t *testing.T, version int16) {
		c := withFeatures(t)
		got := updateFeature(c, version, "no.such", 1, 1, false)
		wantCode(t, "unknown", got.ErrorCode, protocol.InvalidUpdateVersion)
		wantMessage(t, "unknown", got.ErrorMessage, "The update failed for all features since the following "+
			"feature had an error: Invalid update version 1 for feature no.such. Local controller 1 does not "+
			"support this feature.")
		if len(got.Results) != 0 {
			t.Errorf("got results %+v", got.Results)
		}
	})
}

// TestAClusterIsRaisedToARelease sends what kafka-features upgrade --release-version 4.4 does, to a cluster that an
// older version of this program has made.
func TestAClusterIsRaisedToARelease(t *testing.T) {
	versions(t, kmsg.UpdateFeatures, func(t *testing.T, version int16) {
		c := withFeatures(t)
		wantCode(t, "before", updateFeature(c, version, features.MetadataVersion, 30, 1, false).ErrorCode, protocol.None)
		r := kmsg.NewPtrUpdateFeaturesRequest()
		r.Version = version
		levels := map[string]int16{
			"metadata.version": 33, "kraft.version": 1, "transaction.version": 2, "group.version": 1,
			"eligible.leader.replicas.version": 1, "share.version": 2, "streams.version": 1,
		}
		for name, level := range levels {
			one := kmsg.NewUpdateFeaturesRequestFeatureUpdate()
			one.Feature, one.MaxVersionLevel, one.UpgradeType = name, level, 1
			r.FeatureUpdates = append(r.FeatureUpdates, one)
		}
		got := ask[*kmsg.UpdateFeaturesResponse](c.host, r)
		wantCode(t, "upgrade", got.ErrorCode, protocol.None)
		for name, level := range c.image.Features() {
			if level != int32(levels[name]) {
				t.Errorf("%s is at %d", name, level)
			}
			delete(levels, name)
		}
		if len(levels) > 0 {
			t.Errorf("not raised: %v", levels)
		}
		off := updateFeature(c, version, features.ShareVersion, 0, 2, false)
		wantCode(t, "share groups off again", off.ErrorCode, protocol.InvalidUpdateVersion)
	})
}
