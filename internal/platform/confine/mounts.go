package confine

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
)

var mountEscapes = strings.NewReplacer(`\040`, " ", `\011`, "\t", `\012`, "\n", `\134`, `\`)

// Mounts maps each mount point of this process to whether it is read-only. It is empty
// on a system without /proc.
func Mounts() map[string]bool {
	text, _ := os.ReadFile("/proc/self/mountinfo")
	mounts := map[string]bool{}
	for line := range strings.Lines(string(text)) {
		if fields := strings.Fields(line); len(fields) > 5 {
			options := strings.Split(fields[5]+","+fields[len(fields)-1], ",") // join the mount's options and its file system's options
			mounts[mountEscapes.Replace(fields[4])] = slices.Contains(options, "ro")
		}
	}
	return mounts
}

// Mount returns the mount point that holds the file. It equals Path if the file itself is
// mounted.
func (p Place) Mount() (point string, readOnly bool) {
	mounts := Mounts()
	for point = p.Path(); ; point = filepath.Dir(point) {
		if readOnly, found := mounts[point]; found || point == filepath.Dir(point) {
			return point, readOnly
		}
	}
}

// IsElsewhere reports whether the file is the target of a link, or is mounted on its own.
func (p Place) IsElsewhere() bool {
	point, _ := p.Mount()
	return p.IsLink || point == p.Path()
}
