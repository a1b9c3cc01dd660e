package status

import (
	"encoding/json"
	"fmt"
	"reflect"
)

type component struct {
	name string
	read func() any
	// typedNil is a nil pointer to the type that read returns. With a reflect.Type here, every package
	// that can reach a Registry would compile reflect's generic iterators.
	typedNil any
}

func snapshotType(c component) reflect.Type { return reflect.TypeOf(c.typedNil).Elem() }

// Publish adds a component to r. snapshot returns the component's current state; it is
// called on demand, possibly from several goroutines at once.
//
// When r is encoded as JSON, the snapshot appears under the key name. If name is empty,
// the snapshot must be an object, and its fields are merged into the top-level object.
// A snapshot that encodes as null is left out.
func Publish[T any](r *Registry, name string, snapshot func() T) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.components = append(r.components, component{name, func() any { return snapshot() }, (*T)(nil)})
}

func (r *Registry) published() []component {
	if r == nil {
		return nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.components // safe to share: the slice is only ever appended to
}

// Snapshots returns the current snapshot of each component whose snapshot type
// implements the interface I, in the order in which they were published. It doesn't
// read the other components, and leaves out nil pointers.
func Snapshots[I any](r *Registry) (snapshots []I) {
	for _, c := range r.published() {
		typ := snapshotType(c)
		if !typ.Implements(reflect.TypeFor[I]()) {
			continue
		}
		if s, ok := c.read().(I); ok && (typ.Kind() != reflect.Pointer || !reflect.ValueOf(s).IsNil()) {
			snapshots = append(snapshots, s)
		}
	}
	return snapshots
}

// MarshalJSON returns the snapshots of all components as one object, in the order of
// publication.
func (r *Registry) MarshalJSON() ([]byte, error) {
	object := []byte{'{'}
	for _, c := range r.published() {
		text, err := json.Marshal(c.read())
		switch {
		case err != nil:
			return nil, fmt.Errorf("encode the snapshot %s: %w", snapshotType(c), err)
		case string(text) == "null", c.name == "" && string(text) == "{}":
			continue
		case len(object) > 1:
			object = append(object, ',')
		}
		if c.name == "" {
			object = append(object, text[1:len(text)-1]...)
		} else {
			object = fmt.Appendf(object, "%q:%s", c.name, text)
		}
	}
	return append(object, '}'), nil
}
