package ossecjson

import (
	"testudo/internal/api/call/result"
	"testudo/internal/platform/jsontext"
)

// object is an ordered JSON object under construction. Its values are strings, nil,
// []any, repeated or *object.
type object struct {
	names  []string
	values map[string]any
}

func (o *object) get(name string) any { return o.values[name] }

// set sets a member. A new name is appended; an existing one keeps its position.
func (o *object) set(name string, value any) {
	if o.values == nil {
		o.values = map[string]any{}
	}
	if _, there := o.values[name]; !there {
		o.names = append(o.names, name)
	}
	o.values[name] = value
}

// repeated holds the values of an option that occurs several times.
type repeated []any

// put sets a member. If the member exists, it becomes a list of all its values, unless the
// new text merely repeats its only value.
func (o *object) put(name string, value any) {
	earlier, there := o.values[name]
	if text, isText := value.(string); there && (!isText || earlier != text) {
		list, isList := earlier.(repeated)
		if !isList {
			list = repeated{earlier}
		}
		list = append(list, value)
		value = list
	}
	o.set(name, value)
}

// add appends values to the named list. It replaces an existing value that isn't a
// list, such as an attribute of the same name.
func (o *object) add(name string, values ...any) {
	list, _ := o.values[name].([]any)
	o.set(name, append(list, values...))
}

func (o *object) members() (result.Object, error) {
	list := make(result.Object, 0, len(o.names))
	for _, name := range o.names {
		value, err := jsontext.Marshal(o.values[name])
		if err != nil {
			return nil, err
		}
		list = append(list, result.Member{Name: name, Value: value})
	}
	return list, nil
}

// MarshalJSON writes the members in insertion order.
func (o *object) MarshalJSON() ([]byte, error) {
	list, err := o.members()
	if err != nil {
		return nil, err
	}
	return list.JSON(), nil
}
