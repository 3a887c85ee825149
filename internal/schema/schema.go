package schema

// Type is a schema format, spelled as in the registry's REST API.
type Type string

// The supported formats.
const (
	Avro     Type = "AVRO"
	Protobuf Type = "PROTOBUF"
	JSON     Type = "JSON"
)

// Source is the input of a parser.
type Source struct {
	Type Type
	Text string
	// Dependencies are the schemas that Text refers to, directly or not. Each comes after those that it refers
	// to itself.
	Dependencies []Dependency
	// SkipsMapEntries says that the client does not count the map entries that a Protobuf text declares as
	// messages. Confluent's Java serializer counts in this way if it asks for normalization.
	SkipsMapEntries bool
}

// Dependency is the text of a referenced schema.
type Dependency struct {
	Name string // the full name of an Avro type, the path of a Protobuf import, or the URI in a $ref
	Text string
}

// Schema is a parsed schema. It is safe for concurrent use.
//
// A payload is what follows the header in the key or value of a record. For Protobuf, it begins with the
// message indexes.
type Schema interface {
	// Type returns the format of the schema.
	Type() Type
	// Name returns the name from which serializers derive a subject: the full name of the Avro type or of the
	// first Protobuf message, or the title of the JSON schema. It may be empty.
	Name() string
	// Canonical returns the text that the registry stores by default. It does not depend on white space.
	Canonical() string
	// Normalized returns the text that the registry stores under normalize. It does not depend on any order
	// or spelling that has no meaning.
	Normalized() string
	// CheckReads returns the reasons why this schema cannot read all data of writer, which has the same Type.
	CheckReads(writer Schema) []Incompatibility
	// Validate returns an error unless payload is exactly one value of the schema.
	Validate(payload []byte) error
	// Decode converts a payload to JSON on one line, which Encode accepts.
	Decode(payload []byte) ([]byte, error)
	// Encode converts JSON to a payload. message names a Protobuf message, and is empty for the first one.
	Encode(json []byte, message string) ([]byte, error)
	// FieldType describes a top-level field of the JSON that Encode takes for message.
	FieldType(name, message string) FieldType
}

// FieldType says which JSON values a field takes, for input without types such as CSV.
type FieldType struct {
	Text     bool // It takes strings that may look like other JSON, so that 1010 and true are text.
	Nested   bool // It takes an object or an array.
	Nullable bool
	Optional bool // It may be left out.
}

// Incompatibility is one reason why a reader's schema cannot read the data of a writer's schema.
type Incompatibility struct {
	Kind   string // a constant for programs, such as READER_FIELD_MISSING_DEFAULT_VALUE
	Path   string // the field, such as Order.address.city
	Reason string // a sentence that speaks of the reader and the writer
}

// String formats the incompatibility for an error message.
func (i Incompatibility) String() string { return i.Path + ": " + i.Reason + " (" + i.Kind + ")" }
