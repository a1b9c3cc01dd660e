package status

import (
	"cmp"
	"encoding/json"
	"fmt"
	"reflect"
	"slices"

	"testudo/internal/platform/diskwatch"
)

type component struct {
	name string
	read func() any
	// guard keeps a read that is stuck behind a disk from holding up the other components.
	guard *diskwatch.Guard
	// typedNil is a nil pointer to the type that read returns. With a reflect.Type here, every package
	// that can reach a Registry would compile reflect's generic iterators.
	typedNil any
}

func snapshotType(c component) reflect.Type { return reflect.TypeOf(c.typedNil).Elem() }

// label returns the name under which a stuck component is listed.
func (c component) label() string {
	return cmp.Or(c.name, snapshotType(c).Name(), snapshotType(c).String())
}

// Publish adds a component to r. snapshot returns the component's current state; it is
// called on demand, possibly from several goroutines at once.
//
// When r is encoded as JSON, the snapshot appears under the key name. If name is empty,
// the snapshot must be an object, and its fields are merged into the top-level object.
// A snapshot that encodes as null is left out.
func Publish[T any](r *Registry, name string, snapshot func() T) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.components = append(r.components, component{name, func() any { return snapshot() }, new(diskwatch.Guard), (*T)(nil)})
}

// UseWatch makes r leave out the components whose snapshots are stuck while a disk of w doesn't answer.
func (r *Registry) UseWatch(w *diskwatch.Watch) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.disks = w
}

// read returns a component's snapshot, or false if it is stuck.
func (r *Registry) read(c component) (snapshot any, ok bool) {
	r.mu.Lock()
	disks := r.disks
	r.mu.Unlock()
	return diskwatch.Call(disks, c.guard, diskwatch.Moment, c.read)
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
// read the other components, and leaves out nil pointers. stuck names the components
// that are missing because they wait for a disk; see UseWatch.
func Snapshots[I any](r *Registry) (snapshots []I, stuck []string) {
	for _, c := range r.published() {
		typ := snapshotType(c)
		if !typ.Implements(reflect.TypeFor[I]()) {
			continue
		}
		snapshot, ok := r.read(c)
		if !ok {
			stuck = append(stuck, c.label())
			continue
		}
		if s, ok := snapshot.(I); ok && (typ.Kind() != reflect.Pointer || !reflect.ValueOf(s).IsNil()) {
			snapshots = append(snapshots, s)
		}
	}
	return snapshots, stuck
}

// MarshalJSON returns the snapshots of all components as one object, in the order of
// publication. The key "stuck" lists the components that wait for a disk; see UseWatch.
func (r *Registry) MarshalJSON() ([]byte, error) {
	object := []byte{'{'}
	var stuck []string
	stuckList := component{name: "stuck", read: func() any { return stuck }, guard: new(diskwatch.Guard), typedNil: &stuck}
	for _, c := range slices.Concat(r.published(), []component{stuckList}) {
		snapshot, ok := r.read(c)
		if !ok {
			stuck = append(stuck, c.label())
		}
		text, err := json.Marshal(snapshot)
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
