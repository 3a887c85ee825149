package profiles

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/redact"
	"github.com/chronik-go/chronik/internal/show"
)

type listCommand struct{ output }

// row is a profile as it is printed.
type row struct {
	Name    string `json:"name"`
	Default bool   `json:"default"`
	session.Profile
}

func (*listCommand) Run(s *session.Session) error {
	all, err := session.ReadProfiles(s.Environ)
	if err != nil {
		return err
	}
	if noteDefault(s, all); s.JSON {
		return s.Value(rowsOf(all))
	}
	if len(all.Profile) == 0 {
		return s.Line("%s has no profiles; profile add saves one", show.Text(all.Path))
	}
	rows := rowsOf(all)
	titles := []string{"PROFILE", "DEFAULT", "SERVER", "ADMIN URL", "USER", "TLS", "COMMAND CONFIG"}
	if slices.ContainsFunc(rows, func(one row) bool { return one.RegistryURL != "" }) {
		titles = append(titles, "REGISTRY URL")
	}
	table := s.Table(titles...)
	mark := map[bool]string{true: "yes", false: "-"}
	for _, one := range rows {
		cells := []any{
			one.Name, mark[one.Default], cmp.Or(strings.Join(one.Server, ","), "-"),
			cmp.Or(one.AdminURL, "-"), cmp.Or(one.User, "-"), mark[one.TLS], cmp.Or(one.CommandConfig, "-"),
			cmp.Or(one.RegistryURL, "-"),
		}
		table.Row(cells[:len(titles)]...)
	}
	return table.End()
}

func rowsOf(all *session.Profiles) []row {
	rows := []row{}
	for _, name := range slices.Sorted(maps.Keys(all.Profile)) {
		one := all.Profile[name]
		one.AdminURL, one.TLS, one.Server = redact.URL(one.AdminURL), one.TLS || one.CA+one.Cert != "", nil
		one.RegistryURL = redact.URL(one.RegistryURL)
		for _, server := range all.Profile[name].Server {
			one.Server = append(one.Server, redact.URL(strings.TrimSpace(server)))
		}
		rows = append(rows, row{name, isDefault(all, name), one})
	}
	return rows
}

func isDefault(all *session.Profiles, name string) bool {
	used, err := all.Find(all.Use)
	return err == nil && used == name
}

// noteDefault says so if commands will not use the default profile.
func noteDefault(s *session.Session, all *session.Profiles) {
	if all.Use == "" {
		return
	}
	if _, err := all.Find(all.Use); err != nil {
		s.Note("Note: the default cannot be used: %v", err)
	}
	for _, name := range []string{"CHRONIK_SERVER", "CHRONIK_PROFILE", "CHRONIK_CONFIG"} {
		if config.Variable(s.Environ, name) != "" {
			s.Note("Note: %s is set, and takes precedence over the default profile", name)
		}
	}
}
