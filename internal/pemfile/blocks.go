package pemfile

import (
	"bytes"
	"encoding/pem"
	"fmt"
	"strings"

	"github.com/chronik-go/chronik/internal/lazy"
	"github.com/chronik-go/chronik/internal/textfile"
)

// block is the part of a file from a BEGIN line to its END line (RFC 7468).
type block struct {
	label     string // in upper case
	der       []byte // nil if the block is damaged or encrypted
	encrypted bool
	cipher    []byte // the content of an ENCRYPTED PRIVATE KEY that is not damaged
}

func (b block) damaged() bool { return b.der == nil && !b.encrypted }

const begin = "-----BEGIN"

var (
	boundary = lazy.Regexp(`-----(?i:BEGIN|END)\s+[\w #.]{1,40}-----`)
	notASCII = lazy.Regexp(`[^[:ascii:]]`)
	// Escaped line ends remain when a block is copied out of JSON or out of an environment variable.
	escapedLineEnds = strings.NewReplacer(`\n`, "", `\r`, "")
)

// blocks returns the blocks of the file, including the damaged ones. There is at least one, or an error.
func (f File) blocks() ([]block, error) {
	saved := f.Text
	if bytes.Contains(saved, []byte(begin)) { // It is not UTF-16, or only in part.
		saved = bytes.TrimRight(saved, "\x00")
		if bytes.IndexByte(saved, 0) >= 0 {
			return nil, fmt.Errorf("%s has zero bytes, like a part in UTF-16; save it as UTF-8", f.Path)
		}
	}
	text, err := textfile.Decode(saved)
	parts := strings.Split(normalize(string(text)), begin)[1:]
	if len(parts) == 0 {
		return nil, fmt.Errorf("%s is not a PEM file: %s", f.Path, guess(f.Text, err))
	}
	found := make([]block, len(parts))
	for i, part := range parts { // Given more than one block, pem.Decode would silently skip a damaged one.
		switch one, _ := pem.Decode([]byte(begin + part)); {
		case strings.Contains(part, "DEK-Info:"): // On one line, this header is not told from the content.
			found[i] = block{label: "PRIVATE KEY", encrypted: true}
		case one == nil:
		case one.Type == "ENCRYPTED PRIVATE KEY":
			found[i] = block{label: one.Type, encrypted: true, cipher: one.Bytes}
		default:
			found[i] = block{label: one.Type, der: one.Bytes}
		}
	}
	return found, nil
}

// Complete returns an error if the file has no blocks, or a block that is cut off or is not Base64. A file
// that is still being written looks like that.
func (f File) Complete() error {
	_, err := f.completeBlocks()
	return err
}

func (f File) completeBlocks() ([]block, error) {
	blocks, err := f.blocks()
	for i, one := range blocks {
		if one.damaged() {
			return nil, f.damageError(i)
		}
	}
	return blocks, err
}

func (f File) damageError(index int) error {
	return fmt.Errorf("%s is damaged or incomplete: its PEM block %d cannot be read", f.Path, index+1)
}

// normalize returns the text as pem.Decode needs it: in ASCII, without comments, indentation and empty lines,
// and with each BEGIN and END in upper case on a line of its own.
func normalize(text string) string {
	var kept strings.Builder
	for line := range strings.FieldsFuncSeq(text, func(r rune) bool { return r == '\r' || r == '\n' }) {
		line = strings.TrimSpace(notASCII().ReplaceAllString(line, "")) // Web pages add invisible characters.
		if line != "" && line[0] != '#' {
			kept.WriteString(escapedLineEnds.Replace(line) + "\n")
		}
	}
	text = boundary().ReplaceAllStringFunc(kept.String(), func(line string) string {
		return "\n" + strings.Join(strings.Fields(strings.ToUpper(line)), " ") + "\n"
	})
	return strings.ReplaceAll(text, "\n\n", "\n")
}

// guess says what a file without PEM blocks seems to be. Users of Kafka have keystores.
func guess(text []byte, notText error) string {
	switch {
	case len(bytes.TrimSpace(text)) == 0:
		return "it is empty"
	case bytes.HasPrefix(text, []byte{0xfe, 0xed, 0xfe, 0xed}):
		return "it is a Java keystore; turn it into PKCS #12 with keytool -importkeystore -deststoretype pkcs12, " +
			"and that into PEM with openssl pkcs12 -nodes"
	case bytes.HasPrefix(text, []byte{0x30, 0x82}) && len(text) > 6 && bytes.Equal(text[4:7], []byte{2, 1, 3}):
		return "it is a keystore (PKCS #12); turn it into PEM with openssl pkcs12 -nodes"
	case text[0] == 0x30:
		return "it is binary (DER); turn it into PEM with openssl x509 -inform der, or pkey -inform der for a key"
	case notText != nil:
		return notText.Error()
	}
	return "there is no line like -----BEGIN CERTIFICATE----- in it"
}
