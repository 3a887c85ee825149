package schemas

import (
	"io"
	"os"

	"github.com/chronik-go/chronik/cmd/commands/session"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/adminclient/schemas"
	"github.com/chronik-go/chronik/internal/schema"
	"github.com/chronik-go/chronik/internal/show"
	"github.com/chronik-go/chronik/internal/textfile"
)

// fileFlags describe the schema in a file.
type fileFlags struct {
	Type       string   `name:"type" placeholder:"FORMAT" help:"avro, protobuf or json (default by the extension or the content of the file)."`
	References []string `short:"r" name:"reference" sep:"none" placeholder:"NAME=SUBJECT[:VERSION]" help:"Registered schema that the file refers to by this type name, import path or $$ref (default its latest version)."`
	Normalize  bool     `name:"normalize" help:"Ignore differences of order and spelling that have no meaning."`
}

// read reads a schema in UTF-8 or UTF-16 from a file, or from standard input if path is "-".
func (f *fileFlags) read(s *session.Session, path string) (*schemas.Proposal, error) {
	input := s.Stdin
	if path == "-" {
		path = "standard input"
	} else {
		file, err := os.Open(path)
		if err != nil {
			return nil, ops.Misuse("%v", err)
		}
		defer file.Close()
		input = file
	}
	text, err := s.ReadInterruptibly(func() (string, error) {
		limit := int64(schema.MaxLimits.Bytes)
		text, err := io.ReadAll(io.LimitReader(textfile.NewReader(input), limit+1))
		if int64(len(text)) > limit {
			return "", ops.Misuse("%s is larger than %s, the limit for any schema", path, show.Bytes(limit))
		}
		if err == nil {
			text, err = textfile.DecodeUTF8(text)
		}
		if err != nil {
			return "", ops.Misuse("%s: %v", path, err)
		}
		return string(text), nil
	})
	return &schemas.Proposal{
		Text: text, File: path, Type: f.Type, References: f.References, Normalize: f.Normalize,
	}, err
}
