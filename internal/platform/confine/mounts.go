package confine

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
)

var mountEscapes = strings.NewReplacer(`\040`, " ", `\011`, "\t", `\012`, "\n", `\134`, `\`)

// mount is one line of /proc/PID/mountinfo.
type mount struct {
	device   string // MAJOR:MINOR of the file system
	root     string // the file system's directory that is mounted
	point    string
	kind     string // the file system's type
	readOnly bool
}

// readMounts returns the mounts of a process, or nil if /proc doesn't show them.
func readMounts(pid string) []mount {
	text, _ := os.ReadFile("/proc/" + pid + "/mountinfo")
	return parseMounts(string(text))
}

func parseMounts(text string) (mounts []mount) {
	for line := range strings.Lines(text) {
		fields := strings.Fields(line)
		if len(fields) <= 5 {
			continue
		}
		_, fileSystem, _ := strings.Cut(line, " - ")
		kind, _, _ := strings.Cut(fileSystem, " ")
		options := strings.Split(fields[5]+","+fields[len(fields)-1], ",") // the mount's options and its file system's
		mounts = append(mounts, mount{
			device:   fields[2],
			root:     fields[3],
			point:    mountEscapes.Replace(fields[4]),
			kind:     kind,
			readOnly: slices.Contains(options, "ro"),
		})
	}
	return mounts
}

// Mounts maps each mount point of this process to whether it is read-only. It is empty
// on a system without /proc.
func Mounts() map[string]bool {
	mounts := map[string]bool{}
	for _, m := range readMounts("self") {
		mounts[m.point] = m.readOnly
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
