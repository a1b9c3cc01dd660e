package pcre

import (
	"errors"
	"fmt"
)

// unsupportedError is the error for a pattern that PCRE2 may accept but this package
// doesn't. It matches errors.ErrUnsupported.
type unsupportedError string

func (e unsupportedError) Error() string { return string(e) }

func (unsupportedError) Is(target error) bool { return target == errors.ErrUnsupported }

func unsupported(format string, args ...any) error {
	return unsupportedError(fmt.Sprintf(format, args...))
}
