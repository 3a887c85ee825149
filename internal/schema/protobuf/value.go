package protobuf

import (
	"fmt"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/dynamicpb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/chronik-go/chronik/internal/schema"
)

// anyDepth is the number of levels that an Any counts for, because its content is copied at each level.
const anyDepth = 10

// valueChecker checks a decoded value for unknown fields, missing required fields and depth, also inside a
// google.protobuf.Any, and estimates the size of its JSON.
type valueChecker struct {
	types *dynamicpb.Types
	// convertOpaque replaces the content of an Any whose type the schema does not import. It may be nil.
	convertOpaque  func([]byte) ([]byte, error)
	nameBytes      int64 // of the names of populated fields and enum values
	defaultsBudget int64 // the bytes that remain for the names of all declared fields
}

func (c *valueChecker) read(
	message protoreflect.MessageDescriptor, data []byte, depth int,
) (_ *dynamicpb.Message, err error) {
	defer recoverAsError(&err)
	value := dynamicpb.NewMessage(message)
	if err := unmarshal(data, value, c.types); err != nil {
		return nil, fmt.Errorf("the payload is not a value of %s: %w", message.FullName(), err)
	}
	return value, c.message(value, depth)
}

func (c *valueChecker) message(m protoreflect.Message, depth int) error {
	if depth >= maxValueDepth {
		return fmt.Errorf("%w: the value is nested more than %d levels deep", schema.ErrLimit, maxValueDepth)
	}
	if err := checkNoUnknownFields(m); err != nil {
		return err
	}
	fields, required := m.Descriptor().Fields(), m.Descriptor().RequiredNumbers()
	for i := range required.Len() {
		if field := fields.ByNumber(required.Get(i)); !m.Has(field) {
			return fmt.Errorf("the required field %s is missing", field.FullName())
		}
	}
	for i := 0; i < fields.Len() && c.defaultsBudget > 0; i++ {
		c.defaultsBudget -= int64(len(fields.Get(i).Name()) + len(`"":"",`))
		if enum := fields.Get(i).Enum(); enum != nil {
			c.defaultsBudget -= int64(len(enum.Values().Get(0).Name()))
		}
	}
	if m.Descriptor().FullName() == "google.protobuf.Any" {
		return c.anyContent(m, depth)
	}
	for field, value := range m.Range {
		if err := c.field(field, value, depth); err != nil {
			return err
		}
	}
	return nil
}

func (c *valueChecker) field(field protoreflect.FieldDescriptor, value protoreflect.Value, depth int) error {
	c.nameBytes += int64(len(field.TextName()))
	switch {
	case field.IsMap():
		for _, element := range value.Map().Range {
			if err := c.element(field.MapValue(), element, depth); err != nil {
				return err
			}
		}
	case field.IsList():
		for i := range value.List().Len() {
			if err := c.element(field, value.List().Get(i), depth); err != nil {
				return err
			}
		}
	default:
		return c.element(field, value, depth)
	}
	return nil
}

func (c *valueChecker) element(
	field protoreflect.FieldDescriptor, value protoreflect.Value, depth int,
) error {
	if field.Message() != nil {
		return c.message(value.Message(), depth+1)
	}
	if field.Enum() != nil {
		if named := field.Enum().Values().ByNumber(value.Enum()); named != nil {
			c.nameBytes += int64(len(named.Name()))
		}
	}
	return nil
}

func (c *valueChecker) anyContent(m protoreflect.Message, depth int) error {
	fields := m.Descriptor().Fields()
	url, content := m.Get(fields.ByNumber(1)).String(), m.Get(fields.ByNumber(2)).Bytes()
	contentType, err := c.types.FindMessageByURL(url)
	switch {
	case err == nil:
		var value proto.Message
		if value, err = c.read(contentType.Descriptor(), content, depth+anyDepth); err != nil {
			return err
		}
		content, err = marshal(value)
	case c.convertOpaque != nil:
		content, err = c.convertOpaque(content)
	default:
		return nil
	}
	m.Set(fields.ByNumber(2), protoreflect.ValueOfBytes(content))
	return err
}

func checkNoUnknownFields(m protoreflect.Message) error {
	if len(m.GetUnknown()) == 0 {
		return nil
	}
	number, wireType, _ := protowire.ConsumeTag(m.GetUnknown())
	if field := m.Descriptor().Fields().ByNumber(number); field != nil {
		return fmt.Errorf("the field %s has the wire type %d, which does not encode %s",
			field.FullName(), wireType, field.Kind())
	}
	return fmt.Errorf("%s has no field with the number %d", m.Descriptor().FullName(), number)
}

// anyResolver presents a type that the schema does not import as a BytesValue. The JSON of such an Any is
// {"@type": URL, "value": BASE64}, so the rest of the record stays readable.
type anyResolver struct{ *dynamicpb.Types }

// FindMessageByURL uses the URL only as a name.
func (r anyResolver) FindMessageByURL(url string) (protoreflect.MessageType, error) {
	if found, err := r.Types.FindMessageByURL(url); err == nil {
		return found, nil
	}
	return new(wrapperspb.BytesValue).ProtoReflect().Type(), nil
}

func wrapBytes(content []byte) ([]byte, error) { return marshal(wrapperspb.Bytes(content)) }

func unwrapBytes(content []byte) ([]byte, error) {
	var wrapper wrapperspb.BytesValue
	err := proto.Unmarshal(content, &wrapper)
	return wrapper.Value, err
}
