package records

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/internal/schema"
	"github.com/chronik-go/chronik/internal/show"
	"github.com/chronik-go/chronik/internal/textfile"
)

// CSV says how rows become records. The cells are the fields of the record if the table has all columns of
// CSVOutput, or only some of them including value. In any other table, the value is the row as a JSON object.
type CSV struct {
	Separator   rune     // 0 detects it.
	Columns     []string // The names of the columns, if the input has no header row.
	KeyColumn   string   // The default is the column key, if there is one.
	ValueColumn string   // Only this cell is the value.
	TimeColumn  string
}

// csvInput turns rows into records.
type csvInput struct {
	*CSV
	rows    csvRows
	json    decoder // It reads the cells with record headers.
	decoded decodedFields
	note    func(format string, values ...any)

	exportedBytes int // A row in a file of CSVOutput may be this much longer than other rows.

	names  []string       // The names of the columns, or nil until they are known.
	fields map[string]int // The index of the column for each of recordColumns that has one.

	at      fieldColumns // It has the same as fields, for the rows.
	members []member
}

// fieldColumns has the index of the column for each field of a record, or noColumn.
type fieldColumns struct {
	topic, offset, time, key, value, partition, headers, encoding, keyDecoded, valueDecoded int
}

const noColumn = -1

// member is a named column in the JSON object of a row.
type member struct {
	schema.FieldType
	column int
	prefix []byte // The quoted name and a colon.
}

// next returns the next record and the number of its first line.
func (c *csvInput) next() (*kgo.Record, int, error) {
	if c.names == nil {
		if err := c.readHeader(); err != nil {
			return nil, max(1, c.rows.rowLine), err
		}
	}
	row, err := c.rows.next()
	if err == nil {
		err = c.checkRow(row)
	}
	if err != nil {
		return nil, c.rows.rowLine, err
	}
	record, err := c.record(row)
	return record, c.rows.rowLine, err
}

func (c *csvInput) readHeader() error {
	if c.names = slices.Clone(c.Columns); len(c.names) == 0 {
		row, err := c.rows.next()
		if err != nil {
			return err
		}
		c.names = slices.Clone(row)
	}
	columns := map[string]int{}
	for i, name := range c.names {
		if c.names[i] = strings.TrimSpace(textfile.TrimMark(name)); c.names[i] == "" {
			continue
		}
		name = strings.ToLower(c.names[i])
		if _, twice := columns[name]; twice {
			return fmt.Errorf("the header has the column %.100q twice", name)
		}
		columns[name] = i
	}
	if c.fields = defaultFields(columns); c.has("encoding") {
		c.rows.in.maxBytes += c.exportedBytes
	}
	for _, name := range decodedColumns {
		if index, found := columns[name]; found && c.has("encoding") {
			c.fields[name] = index
			c.rows.in.allowDecoded()
		}
	}
	for _, chosen := range [][2]string{{"key", c.KeyColumn}, {"value", c.ValueColumn}, {"time", c.TimeColumn}} {
		field, name := chosen[0], chosen[1]
		if index, found := columns[strings.ToLower(strings.TrimSpace(name))]; found {
			c.fields[field] = index
			delete(c.fields, field+"_decoded")
		} else if name != "" {
			return fmt.Errorf("--%s-column: there is no column %q, only %.300s",
				field, name, strings.Join(c.names, ", "))
		}
	}
	if !c.has("value") && len(c.Columns) == 0 {
		c.note("The first row is the header. Each value is a JSON object with the fields %.300s.",
			strings.Join(c.names, ", "))
	}
	if unused := c.unusedColumns(); c.has("value") && c.ValueColumn == "" && len(unused) > 0 {
		c.note("warning: these columns are not written: %.300s", strings.Join(unused, ", "))
	}
	c.prepareRows()
	return nil
}

// prepareRows looks up once what each row needs of the header.
func (c *csvInput) prepareRows() {
	at := func(field string) int {
		if index, found := c.fields[field]; found {
			return index
		}
		return noColumn
	}
	c.at = fieldColumns{
		topic: at("topic"), offset: at("offset"), time: at("time"), key: at("key"), value: at("value"),
		partition: at("partition"), headers: at("headers"), encoding: at("encoding"),
		keyDecoded: at("key_decoded"), valueDecoded: at("value_decoded"),
	}
	for i, name := range c.names {
		if name == "" {
			continue
		}
		field := member{schema.FieldType{Text: true, Nullable: true}, i, append(show.AppendJSON(nil, name), ':')}
		if c.decoded.encoders.Value != nil {
			field.FieldType = c.decoded.encoders.Value.FieldType(name)
		}
		c.members = append(c.members, field)
	}
}

// unusedColumns returns the names of the columns that no field of the record comes from. It leaves out topic
// and offset in a file of CSVOutput, where they only say where a record was read.
func (c *csvInput) unusedColumns() []string {
	unused := slices.Clone(c.names)
	for field, index := range c.fields {
		if c.has("encoding") || field != "topic" && field != "offset" {
			unused[index] = ""
		}
	}
	return slices.DeleteFunc(unused, func(name string) bool { return name == "" })
}

// defaultFields picks the columns that are fields of the record unless the user chooses others.
func defaultFields(columns map[string]int) map[string]int {
	fields := map[string]int{}
	for name, index := range columns {
		if _, hasTime := columns["time"]; name == "timestamp" && !hasTime {
			name = "time"
		}
		if slices.Contains(recordColumns, name) {
			fields[name] = index
		}
	}
	_, hasValue := fields["value"]
	if hasValue && len(fields) == len(columns) || len(fields) == len(recordColumns) {
		return fields
	}
	clear(fields)
	if index, found := columns["key"]; found {
		fields["key"] = index
	}
	return fields
}

func (c *csvInput) has(field string) bool {
	_, found := c.fields[field]
	return found
}

// checkRow refuses a row that does not fit the header. Columns without a name and without text are ignored.
func (c *csvInput) checkRow(row []string) error {
	if len(row) < len(c.names) {
		return fmt.Errorf("the row has %s, and the header has %d",
			show.Counted(len(row), "cell", "cells"), len(c.names))
	}
	for i, cell := range row {
		if (i >= len(c.names) || c.names[i] == "") && hasText(cell) {
			return fmt.Errorf("cell %d (%.40q) has no column name: the first row must name all columns, "+
				"without a title above it, and a cell that contains the separator needs quotes", i+1, cell)
		}
	}
	if c.rows.separator == 0 && c.at.value == noColumn && strings.ContainsAny(row[0], ";\t") {
		return errors.New("the row has a separator, and the first row has none: " +
			"remove any title above the header, or give --separator")
	}
	return nil
}

// cell returns the text in one of the fieldColumns, which is "" for noColumn.
func (c *csvInput) cell(row []string, column int) string {
	switch {
	case column == noColumn:
		return ""
	case c.at.encoding != noColumn: // Only the files of CSVOutput have escapes.
		return unescapeFormulas(row[column])
	}
	return row[column]
}

func (c *csvInput) record(row []string) (*kgo.Record, error) {
	memory, size := c.json.blocks, 0
	for _, m := range c.members {
		size += len(m.prefix) + 2*len(row[m.column]) + len(`"",`) // A cell can be in the key and in the value.
	}
	memory.begin(size)
	kept := func(cell string) []byte { return memory.keep(append(memory.free(), cell...)) }
	one := line{
		Topic:  text{bytes: kept(c.cell(row, c.at.topic))},
		Offset: integer{given: c.at.offset != noColumn},
		Time:   text{bytes: kept(strings.TrimSpace(c.cell(row, c.at.time)))},
		Value:  text{given: true, bytes: kept(c.cell(row, c.at.value))},
	}
	if c.at.value == noColumn {
		one.Value.bytes = memory.keep(c.appendObject(memory.free(), row))
	}
	if key := c.cell(row, c.at.key); key != "" {
		one.Key = text{given: true, bytes: kept(key)}
	}
	if partition := c.cell(row, c.at.partition); hasText(partition) {
		if err := one.Partition.parse([]byte(partition)); err != nil {
			return nil, err
		}
	}
	if cell := c.cell(row, c.at.headers); hasText(cell) {
		if c.json.decode([]byte(cell), func() { one.Headers = c.json.headers() }) != nil {
			return nil, errHeaders
		}
	}
	for word := range strings.FieldsSeq(strings.ToLower(c.cell(row, c.at.encoding))) {
		if err := one.decodeCell(word); err != nil {
			return nil, err
		}
	}
	decoded := decodedJSON{key: kept(c.cell(row, c.at.keyDecoded)), value: kept(c.cell(row, c.at.valueDecoded))}
	if err := c.decoded.prefer(&one, decoded); err != nil {
		return nil, err
	}
	record, err := one.record(memory)
	if err != nil {
		return nil, err
	}
	return record, c.decoded.correct(record, decoded)
}

// decodeCell applies one word of the column encoding.
func (l *line) decodeCell(word string) (err error) {
	name, how, _ := strings.Cut(word, ":")
	field := &l.Value
	if name == "key" {
		field = &l.Key
	}
	switch {
	case name != "key" && name != "value" || how != "base64" && how != "null" && how != "empty":
		return fmt.Errorf("the encoding %.40q is not key:empty, value:null, key:base64 or value:base64", word)
	case how == "base64":
		if field.bytes, err = base64.StdEncoding.AppendDecode([]byte{}, field.bytes); err != nil {
			return fmt.Errorf("the %s is not base64, as the column encoding says", name)
		}
	case len(field.bytes) > 0:
		return fmt.Errorf("the %s has text, and the column encoding says that it is %s", name, how)
	case how == "null":
		field.bytes = nil
	default:
		field.bytes = []byte{}
	}
	return nil
}

// appendObject appends a row as JSON. An empty cell is null, or is left out if its field allows only that.
// As in PostgreSQL's CSV, one in quotes is an empty string.
func (c *csvInput) appendObject(b []byte, row []string) []byte {
	b = append(b, '{')
	first := len(b)
	for _, field := range c.members {
		cell := row[field.column]
		isNull := !field.Text && !hasText(cell) ||
			cell == "" && (field.Nullable || field.Optional) && !c.rows.isQuoted(field.column)
		if isNull && !field.Nullable {
			continue
		}
		if len(b) > first {
			b = append(b, ',')
		}
		if b = append(b, field.prefix...); isNull {
			b = append(b, "null"...)
		} else {
			b = field.appendCell(b, cell)
		}
	}
	return append(b, '}')
}

// appendCell appends a string unless a schema says otherwise, since CSV does not say whether 007 or 1,5 is a
// number.
func (m *member) appendCell(b []byte, cell string) []byte {
	switch trimmed := strings.TrimSpace(cell); {
	case m.Text && !(m.Nested && strings.IndexAny(trimmed, "{[") == 0):
	case strings.EqualFold(trimmed, "true"), strings.EqualFold(trimmed, "false"):
		return append(b, strings.ToLower(trimmed)...)
	case json.Valid([]byte(trimmed)):
		return append(b, trimmed...)
	}
	return show.AppendJSON(b, cell)
}
