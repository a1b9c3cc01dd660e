package result

import (
	"slices"

	"testudo/internal/installation/errcode"
)

// Failure is an error and the IDs that failed with it. The order of the IDs doesn't
// matter, and duplicates count once.
type Failure struct {
	Err *errcode.Error
	IDs []ID
}

// Fail records that ids failed with err. Errors with the same errcode.Error.Identity
// share one entry.
func (a *Affected) Fail(err *errcode.Error, ids ...ID) {
	i := slices.IndexFunc(a.Failed, func(f Failure) bool { return f.Err == err })
	if i < 0 {
		i = slices.IndexFunc(a.Failed, func(f Failure) bool {
			return f.Err.Code == err.Code && f.Err.Identity() == err.Identity()
		})
	}
	if i < 0 {
		i = len(a.Failed)
		a.Failed = append(a.Failed, Failure{Err: err})
	}
	a.Failed[i].IDs = append(a.Failed[i].IDs, ids...)
}

// TotalFailed returns the number of failed IDs, counting each once per error.
func (a *Affected) TotalFailed() int {
	n := 0
	for _, f := range a.Failed {
		n += len(distinct(f.IDs))
	}
	return n
}

// failures merges several lists of [Failure] in linear time, without modifying them.
type failures struct {
	list  []Failure
	index map[string]int
}

func newFailures(lists ...[]Failure) *failures {
	u := &failures{index: map[string]int{}}
	for _, list := range lists {
		for _, f := range list {
			u.add(f)
		}
	}
	return u
}

func (u *failures) add(f Failure) {
	key := f.Err.Identity()
	i, there := u.index[key]
	if !there {
		i = len(u.list)
		u.index[key] = i
		u.list = append(u.list, Failure{Err: f.Err})
	}
	u.list[i].IDs = append(u.list[i].IDs, f.IDs...)
}

// distinct returns the merged list with duplicate IDs removed from each entry, or nil
// if it is empty.
func (u *failures) distinct() []Failure {
	for i := range u.list {
		u.list[i].IDs = distinct(u.list[i].IDs)
	}
	return u.list
}

// distinct returns ids without duplicates, in order of first occurrence. It returns nil
// if ids is empty.
func distinct(ids []ID) []ID {
	set := make(map[ID]struct{}, len(ids))
	var once []ID
	for _, id := range ids {
		if _, there := set[id]; !there {
			set[id] = struct{}{}
			once = append(once, id)
		}
	}
	return once
}
