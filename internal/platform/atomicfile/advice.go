package atomicfile

import (
	"errors"
	"fmt"
	"io/fs"
	"syscall"

	"testudo/internal/platform/confine"
)

// placeError is a failure caused by a mount or a link.
type placeError struct {
	advice string
	cause  error
}

func (e *placeError) Error() string { return e.advice }
func (e *placeError) Unwrap() error { return e.cause }

// Explain adds the cause and a remedy to err if a mount or a symbolic link prevented
// changing or deleting the file name in root. Otherwise it returns err unchanged.
func Explain(root confine.Dir, name string, err error) error {
	return explain(confine.Place{Dir: root, Name: name}, err)
}

func explain(at confine.Place, err error) error {
	denied, busy := errors.Is(err, fs.ErrPermission), errors.Is(err, syscall.EBUSY)
	if !denied && !busy && !errors.Is(err, syscall.EROFS) {
		return err
	}
	switch point, readOnly := at.Mount(); {
	case busy:
		return &placeError{fmt.Sprintf("%s is a mount and can't be deleted; unmount it first", at.Path()), err}
	case readOnly:
		return &placeError{fmt.Sprintf("the file is on the read-only mount %s; change it at its source, such as a ConfigMap, or mount it writable", point), err}
	case denied && at.IsElsewhere():
		return &placeError{fmt.Sprintf("the linked or mounted file %s isn't writable; let the node's account write it", at.Path()), err}
	}
	return err
}

// Advice returns what the operator must do about the mount or symbolic link that caused
// err. If err has another cause, Advice returns its second argument.
func Advice(err error, otherwise any) any {
	if e, ok := errors.AsType[*placeError](err); ok {
		return e.advice
	}
	if errors.Is(err, confine.ErrBrokenLink) {
		return "the file is a broken link; mount its disk or correct the link"
	}
	return otherwise
}
