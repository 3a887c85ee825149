package pemfile

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"regexp"
	"strings"
	"unicode"
)

// block is the part of a file from a BEGIN line to its END line (RFC 7468).
type block struct {
	label     string // in upper case
	der       []byte // nil if the block is damaged or encrypted
	encrypted bool
	cipher    []byte // the content of an ENCRYPTED PRIVATE KEY that is not damaged
}

func (b block) damaged() bool { return b.der == nil && !b.encrypted }

var (
	boundary = regexp.MustCompile(`-----(?i:(BEGIN|END)\s+([A-Z0-9 #.]{1,40})-----|BEGIN )`)
	// Escaped line ends remain when a block is copied out of JSON or out of an environment variable.
	escapedLineEnds = strings.NewReplacer(`\n`, "", `\r`, "")
)

// blocks returns the blocks of the file, including the damaged ones. There is at least one, or an error.
func (f File) blocks() ([]block, error) {
	text := normalize(f.Text)
	marks := boundary.FindAllStringSubmatchIndex(text, -1)
	var found []block
	for i, mark := range marks {
		word, label := boundaryAt(text, mark)
		if word == "END" {
			continue
		}
		one := block{label: label}
		if i+1 < len(marks) {
			if word, closes := boundaryAt(text, marks[i+1]); word == "END" && closes == label {
				one = decode(label, text[mark[1]:marks[i+1][0]])
			}
		}
		found = append(found, one)
	}
	if len(found) == 0 {
		return nil, fmt.Errorf("%s is not a PEM file: %s", f.Path, guess(f.Text))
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

// normalize returns the text without comment lines and without the bytes that PEM never has. Dropping those
// bytes removes byte order marks and decodes UTF-16, also where files of several encodings were concatenated.
func normalize(text []byte) string {
	ascii := make([]byte, 0, len(text))
	for _, c := range text {
		switch {
		case c == '\r':
			ascii = append(ascii, '\n')
		case c != 0 && c <= unicode.MaxASCII:
			ascii = append(ascii, c)
		}
	}
	var kept strings.Builder
	for line := range bytes.Lines(ascii) {
		if !bytes.HasPrefix(bytes.TrimSpace(line), []byte("#")) {
			kept.Write(line)
		}
	}
	return kept.String()
}

// boundaryAt returns the parts of a match of boundary. The label of a line that is cut off is empty.
func boundaryAt(text string, mark []int) (word, label string) {
	if mark[2] < 0 {
		return "BEGIN", ""
	}
	return strings.ToUpper(text[mark[2]:mark[3]]), strings.ToUpper(strings.TrimSpace(text[mark[4]:mark[5]]))
}

func decode(label, body string) block {
	if strings.Contains(body, "DEK-Info:") {
		return block{label: label, encrypted: true}
	}
	var encoded strings.Builder
	for line := range strings.Lines(body) {
		if !strings.Contains(line, ":") { // A line with a colon is a header (RFC 1421).
			encoded.WriteString(strings.Join(strings.Fields(escapedLineEnds.Replace(line)), ""))
		}
	}
	der, err := base64.StdEncoding.DecodeString(encoded.String())
	if err != nil {
		der = nil
	}
	if label == "ENCRYPTED PRIVATE KEY" {
		return block{label: label, encrypted: true, cipher: der}
	}
	return block{label: label, der: der}
}

// guess says what a file without PEM blocks seems to be. Users of Kafka have keystores.
func guess(text []byte) string {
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
	}
	return "there is no line like -----BEGIN CERTIFICATE----- in it"
}
