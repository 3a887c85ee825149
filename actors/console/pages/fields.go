package pages

import (
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/show"
)

// numberField parses a whole number from least to most, also as the console prints it. An empty field gives
// -1, which stands for the default in the Kafka protocol. The error begins with the field's label.
func numberField(label, text string, least, most int64) (int64, error) {
	if text = strings.TrimSpace(text); text == "" {
		return -1, nil
	}
	number, err := ops.ParseNumber(text)
	if err != nil || number < least || number > most {
		return 0, misuse("%s: %q is not a whole number from %d to %s.", label, text, least, show.Count(most))
	}
	return number, nil
}

// partitionCount parses the form field "partitions".
func (v *pageRequest) partitionCount() (int64, error) {
	return numberField("Partitions", v.form.Get("partitions"), 1, math.MaxInt32)
}

// nowIn returns the current time in the zone in which a form's times are meant. The field zone, which zone.js
// fills, is the browser's offset from UTC in minutes. If it is empty, the zone is fallback.
func nowIn(zone string, fallback *time.Location) (time.Time, error) {
	if zone == "" {
		return time.Now().In(fallback), nil
	}
	const day = 24 * 60
	minutes, err := strconv.Atoi(zone)
	if err != nil || minutes <= -day || minutes >= day {
		return time.Time{}, misuse("The time zone %q is not an offset from UTC in minutes.", zone)
	}
	return time.Now().In(time.FixedZone("", minutes*60)), nil
}
