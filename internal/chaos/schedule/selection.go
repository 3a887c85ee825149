package schedule

import (
	"fmt"
	"strconv"
	"strings"
)

// MaxSeeds and MaxFaults refuse a number that no test would live to finish.
const MaxSeeds, MaxFaults = 1_000_000, 1000

// Normalize returns a selection of seeds or faults in lower case and without spaces.
func Normalize(text string) string { return strings.ToLower(strings.Join(strings.Fields(text), "")) }

// ParseSeeds reads one seed, such as 17, or a range, such as 1-200. An error begins with name.
func ParseSeeds(name, text string) (first, last int, err error) {
	from, to, isRange := strings.Cut(Normalize(text), "-")
	if !isRange {
		to = from
	}
	lowest, firstErr := strconv.ParseUint(from, 10, 30)
	highest, lastErr := strconv.ParseUint(to, 10, 30)
	if firstErr != nil || lastErr != nil || lowest > highest {
		return 0, 0, fmt.Errorf("%s is %q, and needs a number such as 17 or a range such as 1-200", name, text)
	}
	return int(lowest), int(highest), nil
}

// ParseFaults reads the numbers of some of the steps from 1 to count, such as 2,5, or "none". An empty text
// selects all steps. An error begins with name.
func ParseFaults(name, text string, count int) (numbers []int, err error) {
	switch text = Normalize(text); text {
	case "none":
		return nil, nil
	case "":
		for number := range count {
			numbers = append(numbers, number+1)
		}
		return numbers, nil
	}
	for field := range strings.SplitSeq(text, ",") {
		number, err := strconv.Atoi(field)
		if err != nil || number < 1 || number > count {
			return nil, fmt.Errorf("%s is %q, and needs \"none\" or numbers from 1 to %d with commas between them",
				name, text, count)
		}
		numbers = append(numbers, number)
	}
	return numbers, nil
}

// FormatFaults is the reverse of ParseFaults.
func FormatFaults(numbers []int) string {
	if len(numbers) == 0 {
		return "none"
	}
	return strings.ReplaceAll(strings.Trim(fmt.Sprint(numbers), "[]"), " ", ",")
}
