package config

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

// decodeText converts a file to what TOML requires: UTF-8 without a byte order mark (BOM), with lines that
// end in \n. Windows editors add a BOM, and PowerShell writes UTF-16.
func decodeText(text []byte) ([]byte, error) {
	text, err := fromUTF16(text)
	if err != nil {
		return nil, err
	}
	for bytes.HasPrefix(text, []byte("\ufeff")) { // a converted file may have two
		text = text[len("\ufeff"):]
	}
	if !bytes.Contains(text, []byte("\n")) {
		text = bytes.ReplaceAll(text, []byte("\r"), []byte("\n"))
	}
	if at := firstInvalid(text); at >= 0 {
		line := 1 + bytes.Count(text[:at], []byte("\n"))
		return nil, fmt.Errorf("line %d is not UTF-8; save the file in that encoding", line)
	}
	return text, nil
}

// fromUTF16 decodes text if it is UTF-16. Without a BOM it recognizes UTF-16 by a zero byte, which TOML
// never contains.
func fromUTF16(text []byte) ([]byte, error) {
	var order binary.ByteOrder
	switch {
	case len(text) < 2:
		return text, nil
	case text[0] == 0xff && text[1] == 0xfe, text[0] != 0 && text[1] == 0:
		order = binary.LittleEndian
	case text[0] == 0xfe && text[1] == 0xff, text[0] == 0 && text[1] != 0:
		order = binary.BigEndian
	default:
		return text, nil
	}
	if len(text)%2 != 0 {
		return nil, errors.New("is truncated UTF-16; save the file as UTF-8")
	}
	units := make([]uint16, len(text)/2)
	for i := range units {
		units[i] = order.Uint16(text[2*i:])
	}
	return []byte(string(utf16.Decode(units))), nil
}

func firstInvalid(text []byte) int {
	for at := 0; at < len(text); {
		r, size := utf8.DecodeRune(text[at:])
		if r == utf8.RuneError && size == 1 {
			return at
		}
		at += size
	}
	return -1
}

// describeTypographic describes the first typographic quote or special space in line, as word processors and
// web pages insert them. It returns "" if there is none.
func describeTypographic(line string) string {
	for _, r := range line {
		switch {
		case strings.ContainsRune("“”„«»‘’‚", r):
			return fmt.Sprintf("has the typographic quote %c; use \" instead", r)
		case r == '\u00a0', r == '\u202f', r == '\u200b', r == '\u2003':
			return fmt.Sprintf("has a special space, %U; use an ordinary one instead", r)
		}
	}
	return ""
}
