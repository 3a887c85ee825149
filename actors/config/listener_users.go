package config

import (
	"encoding/csv"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/chronik-go/chronik/internal/lazy"
)

// severalUsers matches an entry that can also be read as a list.
var severalUsers = lazy.Regexp(`:.*,.+:`)

// Passwords returns the passwords in Users by the names of the users. Its errors contain neither.
func (l *Listener) Passwords() (map[string]string, error) {
	reader := csv.NewReader(strings.NewReader(l.Users))
	reader.TrimLeadingSpace = true
	lines, err := reader.ReadAll()
	if err != nil {
		return nil, errors.New("is not a line of CSV; put quotes around an entry that has a comma or a quote")
	}
	entries := slices.Concat(lines...)
	if len(entries) == 1 && severalUsers().MatchString(entries[0]) {
		return nil, errors.New("has quotes around the whole list; remove them, or, if it is one user, " +
			"put a comma after the closing quote")
	}
	if strings.HasSuffix(l.Users, `",`) {
		entries = entries[:len(entries)-1]
	}
	passwords := map[string]string{}
	for i, entry := range entries {
		name, password, _ := strings.Cut(entry, ":")
		if name == "" || name[0] == '\'' || password == "" || passwords[name] != "" {
			return nil, fmt.Errorf("entry %d is not NAME:PASSWORD with a name of its own", i+1)
		}
		passwords[name] = password
	}
	return passwords, nil
}

// checkUsers refuses users who could not log in.
func (l *Listener) checkUsers(access *Access, wrong func(key, reason string)) {
	passwords, err := l.Passwords()
	switch first, password := access.First(); {
	case err != nil:
		wrong("users", err.Error())
	case len(passwords) > 0 && !l.TakesPasswords():
		wrong("users", "cannot log in unless sasl has PLAIN or SCRAM")
	case passwords[first] != "" && passwords[first] != password:
		wrong("users", "has the user of access.first_user with another password")
	}
}
