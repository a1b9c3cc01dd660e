package contract

import (
	"errors"
	"slices"
	"sort"
	"strings"
	"sync"
)

// Errors of Match.
var (
	ErrNoPath   = errors.New("no operation has this path")
	ErrNoMethod = errors.New("the path has no operation with this method")
)

// All returns all operations in the order of the contract.
func All() []*Operation { return slices.Clone(operations) }

// Find returns the operation with the given method and path template, or nil.
func Find(method, path string) *Operation {
	for _, op := range operations {
		if op.Path == path && op.Method == method {
			return op
		}
	}
	return nil
}

// ByID returns the operation with the given ID, or nil.
func ByID(id string) *Operation {
	for _, op := range operations {
		if op.ID == id {
			return op
		}
	}
	return nil
}

// Match returns the operation for a request, and the values of its path parameters. The
// path must be percent-decoded and may end with a slash. If several templates match, a
// literal segment wins over a parameter, from left to right. The error is ErrNoPath or
// ErrNoMethod.
func Match(method, decodedPath string) (op *Operation, pathValues map[string]string, err error) {
	segments, ok := split(decodedPath)
	if !ok {
		return nil, nil, ErrNoPath
	}
	candidates := routes().match(segments, nil)
	if len(candidates) == 0 {
		return nil, nil, ErrNoPath
	}
	for _, op := range candidates {
		if op.Method == method {
			return op, valuesOf(op, segments), nil
		}
	}
	return nil, nil, ErrNoMethod
}

// Methods returns the sorted methods that Match accepts for a path.
func Methods(decodedPath string) []string {
	segments, ok := split(decodedPath)
	if !ok {
		return nil
	}
	var methods []string
	for _, op := range routes().match(segments, nil) {
		methods = append(methods, op.Method)
	}
	sort.Strings(methods)
	return slices.Compact(methods)
}

// maxSegments limits the segments into which a path is split, to bound the work. Every
// template has far fewer.
const maxSegments = 16

// split returns the segments of an absolute path. It returns false if one is empty.
func split(path string) (segments []string, ok bool) {
	path, ok = strings.CutPrefix(path, "/")
	if !ok || path == "" {
		return nil, ok
	}
	segments = strings.SplitN(strings.TrimSuffix(path, "/"), "/", maxSegments)
	return segments, !slices.Contains(segments, "")
}

func valuesOf(op *Operation, segments []string) map[string]string {
	if !strings.Contains(op.Path, "{") {
		return nil
	}
	values := make(map[string]string)
	template, _ := split(op.Path)
	for i, segment := range template {
		if segment[0] == '{' {
			values[segment[1:len(segment)-1]] = segments[i]
		}
	}
	return values
}

// route is a node in the tree of path segments.
type route struct {
	literals   map[string]*route
	parameter  *route
	operations []*Operation
}

var routes = sync.OnceValue(func() *route {
	root := new(route)
	for _, op := range operations {
		r := root
		template, _ := split(op.Path)
		for _, segment := range template {
			r = r.child(segment)
		}
		r.operations = append(r.operations, op)
	}
	return root
})

// child returns the node for a segment of a template, and creates it if necessary.
func (r *route) child(segment string) *route {
	if segment[0] == '{' {
		if r.parameter == nil {
			r.parameter = new(route)
		}
		return r.parameter
	}
	if r.literals == nil {
		r.literals = make(map[string]*route)
	}
	if r.literals[segment] == nil {
		r.literals[segment] = new(route)
	}
	return r.literals[segment]
}

// match appends the operations whose templates match the segments, best match first.
func (r *route) match(segments []string, found []*Operation) []*Operation {
	if r == nil {
		return found
	}
	if len(segments) == 0 {
		return append(found, r.operations...)
	}
	found = r.literals[segments[0]].match(segments[1:], found)
	return r.parameter.match(segments[1:], found)
}
