package managerapi

import (
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"testudo/internal/platform/openfile"
)

// readFile reads a regular file. It fails if the file is larger than limit bytes.
func readFile(path string, limit int64) ([]byte, error) {
	file, _, err := openfile.Regular(os.OpenFile, path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	data, err := io.ReadAll(io.LimitReader(file, limit+1))
	if err != nil {
		return nil, err
	}
	if int64(len(data)) > limit {
		return nil, fmt.Errorf("%s is larger than %d bytes", path, limit)
	}
	return data, nil
}

// ignoreEOF returns err, or nil if err is io.EOF.
func ignoreEOF(err error) error {
	if errors.Is(err, io.EOF) {
		return nil
	}
	return err
}

// relative strips the installation directory from the paths in a message for users.
func (a *API) relative(text string) string { return strings.ReplaceAll(text, a.cfg.Dir+"/", "") }
