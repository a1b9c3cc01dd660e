package chunks

import "errors"

// Failure returns why an upload of n chunks wasn't stored completely, or nil if it was.
// r and err are the results of storing or sending the upload.
func Failure(r Result, err error, n int) error {
	switch {
	case err != nil:
		return err
	case len(r.Errors) > 0:
		return errors.New(r.Errors[0])
	case !r.All(n):
		return errors.New("not all chunks were stored")
	}
	return nil
}
