package controller

import (
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/protocol"
)

// checkLeaderRacks refuses preferred racks while a broker that would ignore them can become the controller.
// They do not raise the format of the metadata, because an older version keeps the config without harm.
func checkLeaderRacks(tail *image.Image, has, next image.Configs) error {
	if setsLeaderRacks(has, next) && !tail.Reads(image.SalvageFormat) {
		return refuse(protocol.InvalidConfig, "The config %s can be set as soon as all brokers of the cluster "+
			"run this version or a newer one.", kafkaconfig.LeaderRacks)
	}
	return nil
}

// setsLeaderRacks reports whether the configs next give the preferred racks a value that has lacks.
func setsLeaderRacks(has, next image.Configs) bool {
	before, had := has[kafkaconfig.LeaderRacks]
	after, set := next[kafkaconfig.LeaderRacks]
	return set && (!had || after != before)
}
