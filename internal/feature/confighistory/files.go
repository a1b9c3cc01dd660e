package confighistory

import (
	"context"
	"errors"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"testudo/internal/agents/groups"
	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/cluster/exchange/filesync"
	"testudo/internal/feature/filecheck"
	"testudo/internal/files/manifest"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/config"
	"testudo/internal/installation/deletemark"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/atomicfile"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/openfile"
	"testudo/internal/platform/sorted"
)

// Files is the Source of the files that the master synchronises to its workers.
type Files struct {
	*filesync.Master
	Home   confine.Dir
	Config *config.Config

	recorded manifest.Subset
}

// isRecorded reports whether the history covers a synchronised file. It leaves out keys, generated
// files and hidden files, such as the contents of .git. It also leaves out downloaded lists and GeoIP
// databases, whose updates would displace the operators' changes.
func isRecorded(file string) bool {
	if strings.HasPrefix(file, layout.DownloadedListsDir+"/") || ruleset.IsGeoIP(file) {
		return false
	}
	return filesync.IsUserFile(file) && file != layout.SharedMitreDB && !strings.HasPrefix(file, layout.MultigroupsDir+"/")
}

// Snapshot implements Source.
func (f *Files) Snapshot() *Snapshot {
	accepted, ok := f.Accepted()
	if !ok {
		return nil
	}
	s := &Snapshot{Held: map[string]string{}, Open: accepted.Open, Edited: f.Home.ReadFile, Unknown: slices.Collect(maps.Keys(accepted.Withheld))}
	s.Files = f.recorded.Of(accepted.Files, isRecorded)
	for path, reason := range accepted.Withheld {
		if reason, held := strings.CutPrefix(reason, filesync.HeldBack); held && isRecorded(path) {
			s.Held[path] = reason
		}
	}
	return s
}

// Check implements Source.
func (f *Files) Check(_ context.Context, edits Edits) error {
	if !f.Config.Testudo.Integrity.HoldBroken {
		return nil
	}
	return filecheck.Edits(f.Config, edits)
}

// Install implements Source.
func (f *Files) Install(_ context.Context, edits Edits) error {
	_, removed := groupChanges(f.Snapshot(), edits)
	for _, name := range sorted.Keys(edits) {
		if !slices.Contains(removed, groupOf(name)) {
			if err := f.write(name, edits[name]); err != nil {
				return err
			}
		}
	}
	for _, name := range removed {
		if err := groups.Remove(f.Home, name); err != nil && !errors.Is(err, groups.ErrNotFound) {
			return err
		}
	}
	if slices.ContainsFunc(slices.Collect(maps.Keys(edits)), isImported) {
		return f.syncImported()
	}
	return nil
}

// isImported reports whether a file belongs to a release of Sigma rules. A release has too many
// files to sync each of them to disk by itself.
func isImported(name string) bool { return isBelow(name, []string{layout.SigmaDir}) }

func (f *Files) syncImported() error {
	dir, err := f.Home.Open(layout.RulesDir)
	if err != nil {
		return err
	}
	return errors.Join(unix.Syncfs(int(dir.Fd())), dir.Close())
}

func (f *Files) write(name string, content []byte) error {
	item, err := f.Config.Items.Match(name)
	if err != nil {
		return err
	}
	if len(content) == 0 {
		deletemark.Announce(f.Home, name)
	}
	if content == nil {
		if isBelow(name, []string{layout.ListsDir}) {
			_ = f.Home.Remove(name + ".cdb") // only Wazuh's analysis compiles lists
		}
		err := f.Home.Remove(name)
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		if err != nil || isImported(name) {
			return err
		}
		return openfile.Sync(f.Home.OpenFile, path.Dir(name))
	}
	if err := atomicfile.MakeDirs(f.Home, path.Dir(name), 0o770); err != nil {
		return err
	}
	return atomicfile.Write(f.Home, name, content, atomicfile.Options{Mode: item.Mode, Sync: !isImported(name)})
}

// groupOf returns the group that a file belongs to, or "".
func groupOf(file string) string {
	below, shared := strings.CutPrefix(file, layout.SharedDir+"/")
	if name, _, inGroup := strings.Cut(below, "/"); shared && inGroup && agent.IsGroupDirectory(name) {
		return name
	}
	return ""
}

// groupChanges returns the groups to which edits give their first file, and the groups that lose
// their last file. The default group always stays.
func groupChanges(now *Snapshot, edits Edits) (restored, removed []string) {
	if len(edits) == 0 {
		return nil, nil
	}
	before, after := map[string]bool{}, map[string]bool{}
	for _, e := range now.Files.Entries() {
		_, edited := edits[e.Path]
		group := groupOf(e.Path)
		before[group], after[group] = true, after[group] || !edited
	}
	for name, content := range edits {
		after[groupOf(name)] = after[groupOf(name)] || content != nil
	}
	for _, group := range sorted.Keys(after) {
		switch {
		case group == "" || group == agent.DefaultGroup || before[group] == after[group]:
		case after[group]:
			restored = append(restored, group)
		default:
			removed = append(removed, group)
		}
	}
	return restored, removed
}

// groupNotes returns warnings about the groups that edits restore or remove.
func groupNotes(now *Snapshot, edits Edits) (notes []string) {
	restored, removed := groupChanges(now, edits)
	if len(restored) > 0 {
		notes = append(notes, "These groups are restored without their agents; assign the agents again: "+strings.Join(restored, ", "))
	}
	if len(removed) > 0 {
		notes = append(notes, "These groups are removed, and their agents leave them: "+strings.Join(removed, ", "))
	}
	return notes
}
