package recovery

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"testudo/internal/ops/backup"
	"testudo/internal/platform/lazyregexp"
	"testudo/internal/platform/objectstore"
	"testudo/internal/platform/sorted"
	"testudo/internal/platform/terminal"
)

const (
	storedTime = "20060102-150405"
	maxStored  = 100_000
)

// storedForm also matches the default name of a backup in a file, which has no role.
var storedForm = lazyregexp.New(`^testudo-(.+?)(?:-((?:master|standby)-[0-9a-f]{8}|standby|worker|witness))?-(\d{8}-\d{6})\.tar\.gz$`)

// Stored is a backup in a folder, as its name describes it.
type Stored struct {
	Name  string    `json:"-"`
	URL   string    `json:"url"`
	Node  string    `json:"node"`
	Made  time.Time `json:"made"`
	Bytes int64     `json:"bytes"`

	role string // ends in the cluster's mark, if the node knew it
}

// List returns the backups that have a default name, the oldest first. It fails if there are none.
func (f *Folder) List(ctx context.Context) (all []Stored, _ error) {
	for e, err := range f.store.List(ctx, objectstore.Query{Prefix: "testudo-", Folders: true, Limit: maxStored}) {
		if err != nil {
			return nil, err
		}
		parts := storedForm.FindStringSubmatch(e.Name)
		if parts == nil {
			continue
		}
		node := parts[1]
		role := parts[2]
		zone := time.UTC
		if role == "" {
			zone = time.Local
		}
		if made, err := time.ParseInLocation(storedTime, parts[3], zone); err == nil {
			all = append(all, Stored{Name: e.Name, URL: f.URL(e.Name), Node: node, Made: made, Bytes: e.Size, role: role})
		}
	}
	if len(all) == 0 {
		return nil, fmt.Errorf("%s has no backup with a default name; correct the URL, or give that of an archive", f.at)
	}
	slices.SortStableFunc(all, func(a, b Stored) int { return a.Made.Compare(b.Made) })
	return all, nil
}

// Newest returns the latest backup, and prefers those that have a master's state. It fails if they
// come from several clusters: after the loss of all disks, the latest is that of an empty one. It
// also fails if some, but not all, are dated in the future.
func (f *Folder) Newest(ctx context.Context) (Stored, error) {
	all, err := f.List(ctx)
	if err != nil {
		return Stored{}, err
	}
	if masters := slices.DeleteFunc(slices.Clone(all), Stored.lacksMaster); len(masters) > 0 {
		all = masters
	}
	latest := map[string]string{} // by origin
	for _, b := range all {
		latest[b.origin()] = fmt.Sprintf("%s (%s)", terminal.Printable(b.URL), terminal.Size(b.Bytes))
	}
	if len(latest) > 1 {
		return Stored{}, fmt.Errorf("%s has backups of %d clusters or nodes, and a later one may be empty; give the URL of one. "+
			"The newest of each: %s",
			f.at, len(latest), strings.Join(sorted.Strings(maps.Values(latest)), ", "))
	}
	newest := all[len(all)-1]
	if first := slices.IndexFunc(all, Stored.isPostdated); first > 0 {
		return Stored{}, fmt.Errorf("%s is dated in the future, so a clock was or is wrong; give the URL of a backup. "+
			"If this machine's clock is right, the newest is probably %s; delete the future ones",
			terminal.Printable(newest.URL), terminal.Printable(all[first-1].URL))
	}
	return newest, nil
}

func (b Stored) isPostdated() bool {
	if b.role == "" { // its name has the time of an unknown zone
		return time.Until(b.Made) > 26*time.Hour
	}
	return time.Until(b.Made) > 5*time.Minute
}

// origin tells clusters apart, or nodes if their cluster is unknown.
func (b Stored) origin() string {
	if _, mark, ok := strings.Cut(b.role, "-"); ok {
		return "cluster " + mark
	}
	return "node " + b.Node
}

func (b Stored) lacksMaster() bool {
	return b.role == string(backup.Worker) || b.role == string(backup.Witness)
}

// String returns a line of a list.
func (b Stored) String() string {
	return fmt.Sprintf("%s  %9s  %s", b.Made.Local().Format(time.DateTime), terminal.Size(b.Bytes), terminal.Printable(b.URL))
}
