package mirrors

import (
	"errors"
	"fmt"
	"reflect"
	"strings"

	"github.com/alecthomas/kong"

	"github.com/chronik-go/chronik/actors/ops/mirror/api"
)

// givenFlags returns the flags that are on the command line.
func givenFlags(parsed *kong.Context) (flags []*kong.Flag) {
	for _, step := range parsed.Path {
		if step.Flag != nil {
			flags = append(flags, step.Flag)
		}
	}
	return flags
}

// completeCommands adds to each command that an error offers the flags that select the cluster, and --yes if
// that was given. The command then works as it is printed. err may be nil.
func completeCommands(parsed *kong.Context, err error) error {
	var words []string
	for _, flag := range givenFlags(parsed) {
		if flag.Name != "yes" && flag.Tag.Group != "where" {
			continue
		}
		switch value := reflect.Indirect(flag.Target).Interface().(type) {
		case string:
			words = append(words, "--"+flag.Name, value)
		case []string:
			words = append(words, "--"+flag.Name, strings.Join(value, ","))
		case bool:
			if value {
				words = append(words, "--"+flag.Name)
			}
		}
	}
	if len(words) == 0 || !strings.Contains(fmt.Sprint(err), api.CommandStart) {
		return err
	}
	parts := strings.Split(err.Error(), api.CommandStart)
	for i := 1; i < len(parts); i++ {
		parts[i] = strings.Replace(parts[i], "`", " "+api.ShellWords(words)+"`", 1)
	}
	return errors.New(strings.Join(parts, api.CommandStart))
}
