//go:build !linux

package bench

import (
	"errors"
	"fmt"
)

func withMemoryDisk(string, func(func(bool) error) error) error {
	return fmt.Errorf("%w: a full disk needs Linux's mount namespaces", errors.ErrUnsupported)
}
