package controller

import (
	"strconv"

	"github.com/chronik-go/chronik/actors/metadata/image"
)

// ReportLoss returns the request that stores a report of loss.
func ReportLoss(text string) AlterConfig { return lossRequest(image.LossReport, text) }

// AcknowledgeLosses returns the request that removes the reports of loss up to an id.
func AcknowledgeLosses(through uint64) AlterConfig {
	return lossRequest(image.LossAcknowledge, strconv.FormatUint(through, 10))
}

func lossRequest(name, value string) AlterConfig {
	return AlterConfig{Broker: image.LossBroker, Changes: []Change{{Name: name, Operation: Set, Value: value}}}
}
