// Package syncmap hides [sync.Map] behind an interface, for the fields of widely used types. A
// sync.Map is generic inside, and Go compiles its sixty functions again in every package that can
// reach one, even through private fields (https://go.dev/issue/56718).
package syncmap

import "sync"

// Map has the methods of a [sync.Map]. Its keys should be pointers, because any other key costs an
// allocation in each call.
type Map interface {
	Load(key any) (value any, ok bool)
	Store(key, value any)
	LoadOrStore(key, value any) (actual any, loaded bool)
	Range(yield func(key, value any) bool)
	Clear()
}

// New returns an empty Map.
func New() Map { return new(sync.Map) }
