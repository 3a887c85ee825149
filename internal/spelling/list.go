package spelling

import (
	"fmt"
	"strings"
)

// List joins the first most texts with a separator, and counts the others: "a, b and 3 more".
func List(texts []string, separator string, most int) string {
	if len(texts) <= most {
		return strings.Join(texts, separator)
	}
	return fmt.Sprintf("%s and %d more", strings.Join(texts[:most], separator), len(texts)-most)
}
