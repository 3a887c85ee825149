package access

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/show"
	"github.com/chronik-go/chronik/internal/textfile"
)

// maxPasswordBytes limits what is read as a password, so that a wrong file is noticed at once.
const maxPasswordBytes = 1 << 20

// newPassword reads a password from a file, asks for it twice at a terminal, or reads standard input.
func newPassword(s *session.Session, file, user string) (string, error) {
	switch {
	case file != "":
		opened, err := os.Open(file)
		if err != nil {
			return "", ops.Misuse("--new-password-file: %v", err)
		}
		defer opened.Close()
		return passwordIn(opened, file)
	case !s.CanAsk():
		return s.ReadInterruptibly(func() (string, error) { return passwordIn(s.Stdin, "standard input") })
	}
	name := show.Text(user)
	first, err := s.AskSecret(fmt.Sprintf("New password of %s: ", name))
	if err != nil {
		return "", err
	}
	second, err := s.AskSecret("Once more: ")
	if err == nil && first != second {
		err = errors.New("these were two different passwords; nothing was changed")
	}
	return first, err
}

// passwordIn returns the first line of a text. It does not wait for more: a person may type it into a pipe.
func passwordIn(from io.Reader, name string) (string, error) {
	text, err := bufio.NewReader(io.LimitReader(textfile.NewReader(from), maxPasswordBytes+1)).ReadBytes('\n')
	switch {
	case err != nil && !errors.Is(err, io.EOF):
		return "", ops.Misuse("new password: %v", err)
	case len(text) > maxPasswordBytes:
		return "", ops.Misuse("new password: %s has more than %s; this cannot be right",
			name, show.Bytes(maxPasswordBytes))
	}
	if text, err = textfile.Decode(text); err != nil {
		return "", ops.Misuse("new password: %s: %v", name, err)
	}
	password := session.FirstLine(string(text))
	if password == "" {
		return "", ops.Misuse("new password: the first line of %s is empty", name)
	}
	return password, nil
}
