package filelimit

import (
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"testing"
)

func TestRun(t *testing.T) {
	Run(t, func(limit Limit) {
		if os.Getenv(childVariable) == "" {
			t.Fatal("the body runs in the parent process")
		}
		path := filepath.Join(t.TempDir(), "file")
		write := func(size int) error { return os.WriteFile(path, make([]byte, size), 0o600) }
		limit(10, func() {
			if err := write(10); err != nil {
				t.Errorf("writing up to the limit: %v", err)
			}
			if err := write(11); !errors.Is(err, syscall.EFBIG) {
				t.Errorf("writing beyond the limit: %v, want EFBIG", err)
			}
		})
		if err := write(11); err != nil {
			t.Errorf("writing after the limit was lifted: %v", err)
		}
	})
}
