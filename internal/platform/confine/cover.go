package confine

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
)

// maxCoverLinks bounds the symbolic links that CoverOf follows.
const maxCoverLinks = 8

// Cover is a directory whose real content this process can't see, because its sandbox has mounted
// an empty one there. systemd's PrivateTmp and ProtectHome do that.
type Cover string

// Cause returns a clause that says why the directory's files can't be reached.
func (c Cover) Cause() string {
	return fmt.Sprintf("the service's sandbox hides the machine's %s", c)
}

// IsPrivateTmp reports whether c takes files, but loses them when the service stops.
func (c Cover) IsPrivateTmp() bool { return c == "/tmp" || c == "/var/tmp" }

// Remedy returns the sentence that tells an operator how to make the directory visible.
func (c Cover) Remedy(forWriting bool) string {
	return "Run 'systemctl edit testudo', put " + c.setting(forWriting) + " below [Service], and run 'systemctl restart testudo'."
}

func (c Cover) setting(forWriting bool) string {
	if c.IsPrivateTmp() {
		return "PrivateTmp=no"
	}
	switch c {
	case "/dev":
		return "PrivateDevices=no"
	case "/home", "/root", "/run/user":
		if forWriting {
			return "ProtectHome=no"
		}
		return "ProtectHome=read-only"
	}
	return "the empty settings InaccessiblePaths= and TemporaryFileSystem="
}

// CoverOf returns the Cover that hides an absolute path or the target of a link in it, or "".
func CoverOf(path string) Cover { return ownSandbox().coverOf(path) }

// ownSandbox is read once, because a service's sandbox is complete before the service starts.
var ownSandbox = sync.OnceValue(func() sandbox {
	return newSandbox(readMounts("self"), readMounts(fmt.Sprint(os.Getppid())))
})

// sandbox maps each mount point to whether it is a Cover. It is nil if none is.
type sandbox map[string]bool

// newSandbox compares a process's mounts with its parent's, which are nil if /proc hides them.
func newSandbox(own, parents []mount) sandbox {
	s := sandbox{}
	hasCover := false
	for _, m := range own {
		s[m.point] = m.isCover(parents)
		hasCover = hasCover || s[m.point]
	}
	if !hasCover {
		return nil
	}
	return s
}

// isCover reports whether m is an empty directory that the parent process doesn't have.
func (m mount) isCover(parents []mount) bool {
	if strings.Contains(m.root, "/systemd-private-") || strings.Contains(m.root, "/systemd/inaccessible/") {
		return !slices.Contains(parents, m)
	}
	hasSameDevice := func(other mount) bool { return other.device == m.device }
	if m.kind != "tmpfs" || parents == nil || slices.ContainsFunc(parents, hasSameDevice) {
		return false
	}
	entries, _ := os.ReadDir(m.point)
	return m.readOnly || len(entries) == 0 // otherwise someone uses it as a disk
}

func (s sandbox) coverOf(path string) Cover {
	if s == nil {
		return ""
	}
	for point := followLinks(path); point != filepath.Dir(point); point = filepath.Dir(point) {
		if isCover, isMount := s[point]; isCover {
			return Cover(point)
		} else if isMount {
			break
		}
	}
	return ""
}

// followLinks is like filepath.EvalSymlinks, but also works if the target is missing or unreadable.
func followLinks(path string) string {
	resolved, rest := "/", path
	for links := 0; rest != "" && links <= maxCoverLinks; {
		var name string
		name, rest, _ = strings.Cut(rest, "/")
		next := filepath.Join(resolved, name)
		target, err := os.Readlink(next)
		if err != nil {
			resolved = next
			continue
		}
		if filepath.IsAbs(target) {
			resolved = "/"
		}
		rest = target + "/" + rest
		links++
	}
	return resolved
}
