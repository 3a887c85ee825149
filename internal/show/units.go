package show

import (
	"fmt"
	"strconv"
	"strings"
	"time"
)

// Bytes writes a size for people: 1.5 MiB. Scripts read this form, and humanize.IBytes has another: it drops
// the decimal from 10 on, and writes 1024 KiB for a byte less than 1 MiB.
func Bytes(bytes int64) string {
	if bytes > -1024 && bytes < 1024 {
		return strconv.FormatInt(bytes, 10) + " B"
	}
	value, unit := float64(bytes), 0
	for ; value >= 1023.95 || value <= -1023.95; unit++ { // 1023.96 would be shown as 1024.0
		value /= 1024
	}
	return fmt.Sprintf("%.1f %ciB", value, " KMGTPE"[unit])
}

// Count writes a number with a space between thousands: 1 234 567.
func Count(number int64) string {
	digits := strconv.FormatInt(number, 10)
	first := 0
	if number < 0 {
		first = 1
	}
	for at := len(digits) - 3; at > first; at -= 3 {
		digits = digits[:at] + " " + digits[at:]
	}
	return digits
}

// Counted writes a number with the singular or the plural of its noun: 1 replica, 1 200 records.
func Counted[N ~int | ~int16 | ~int32 | ~int64](number N, one, many string) string {
	if number == 1 {
		return "1 " + one
	}
	return Count(int64(number)) + " " + many
}

// RecordsAtMost writes the number of records in a span of offsets. It is an upper bound, because transaction
// markers, aborted records and the gaps of compaction, imports and restores have offsets too.
func RecordsAtMost(offsets int64) string {
	if offsets == 0 {
		return "no records"
	}
	return "at most " + Counted(offsets, "record", "records")
}

// CountAtMost is RecordsAtMost for a cell of a table: ≤ 1 200. Scripts get only the number.
func (p *Printer) CountAtMost(offsets int64) string {
	if offsets == 0 {
		return "0"
	}
	return p.Wording("", "≤ ") + Count(offsets)
}

// Time writes a length of time with its two largest units: 3d 4h, 2m 5s, 1.5s, 12ms.
func Time(length time.Duration) string {
	const day = 24 * time.Hour
	switch {
	case length < 0:
		return "-" + Time(-max(length, -1<<62))
	case length >= day:
		return fmt.Sprintf("%dd %dh", length/day, length%day/time.Hour)
	case length >= time.Hour:
		return fmt.Sprintf("%dh %dm", length/time.Hour, length%time.Hour/time.Minute)
	case length >= time.Minute:
		return fmt.Sprintf("%dm %ds", length/time.Minute, length%time.Minute/time.Second)
	case length >= time.Second:
		return length.Round(100 * time.Millisecond).String()
	case length >= time.Millisecond:
		return length.Round(100 * time.Microsecond).String()
	}
	return length.Round(time.Microsecond).String()
}

// IDs writes the ids of nodes in the given order, with separator between them.
func IDs(ids []int32, separator string) string {
	texts := make([]string, len(ids))
	for i, id := range ids {
		texts[i] = fmt.Sprint(id)
	}
	return strings.Join(texts, separator)
}

// Ranges joins sorted numbers with a separator, and shortens consecutive ones: "0-3,7".
func Ranges[N int | int32](sorted []N, separator string) string {
	var parts []string
	for i, number := range sorted {
		switch {
		case i == 0 || number != sorted[i-1]+1:
			parts = append(parts, fmt.Sprint(number))
		case i == len(sorted)-1 || sorted[i+1] != number+1:
			parts[len(parts)-1] += fmt.Sprintf("-%d", number)
		}
	}
	return strings.Join(parts, separator)
}
