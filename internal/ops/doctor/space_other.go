//go:build !linux

package doctor

import "errors"

// spaceOf is implemented only on Linux.
func spaceOf(string) (device uint64, s space, err error) {
	return 0, space{}, errors.ErrUnsupported
}
