package execd

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
)

// maxLinks is the number of symbolic links that CheckRootOnly follows.
const maxLinks = 40

// CheckRootOnly returns an error if an account other than root could change or replace
// the file at an absolute path. It checks each directory and link on the way.
func CheckRootOnly(name string) error {
	at, rest := "/", strings.Split(name, "/")
	shared := "" // the current directory, if it is sticky and others can write to it
	for links := 0; len(rest) > 0; {
		next := filepath.Join(at, rest[0]) // the path in "at" has no links, so ".." is resolved correctly
		rest = rest[1:]
		info, err := os.Lstat(next)
		if err != nil {
			return err
		}
		mode := info.Mode()
		switch stat, ok := info.Sys().(*syscall.Stat_t); {
		case !ok || stat.Uid != 0:
			return fmt.Errorf("%s doesn't belong to root, so root won't use it", next)
		case shared != "" && !mode.IsDir(): // even a root-owned file here could be a hard link that another user made
			return errWritable(shared)
		case mode&fs.ModeSymlink != 0:
			target, err := os.Readlink(next)
			links++
			if err != nil || links > maxLinks {
				return fmt.Errorf("can't follow the link %s", next)
			}
			if filepath.IsAbs(target) {
				at = "/"
			}
			rest = append(strings.Split(target, "/"), rest...)
		case mode.Perm()&0o022 == 0:
			at, shared = next, ""
		case mode&fs.ModeSticky != 0 && len(rest) > 0: // a sticky directory such as /tmp is safe: others can't replace root's entries
			at, shared = next, next
		default:
			return errWritable(next)
		}
	}
	return nil
}

func errWritable(name string) error {
	return fmt.Errorf("other accounts can write to %s, so root won't use it; run chmod go-w on it", name)
}
