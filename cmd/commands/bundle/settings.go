package bundle

import (
	"bytes"
	"cmp"
	"fmt"

	"github.com/chronik-go/chronik/actors/config"
)

// settingsText lists the settings of a node and where each comes from, a line for each, without secrets.
func settingsText(source config.Source) ([]byte, error) {
	values, notes, err := config.InForce(source)
	var b bytes.Buffer
	for _, note := range notes {
		fmt.Fprintf(&b, "# %s\n", note)
	}
	for _, one := range values {
		fmt.Fprintf(&b, "%s = %s  # %s\n", one.Key, one.Text, cmp.Or(one.Origin, "default"))
	}
	return b.Bytes(), err
}
