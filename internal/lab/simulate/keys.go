package simulate

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"
	"sort"
	"syscall"

	"testudo/internal/agents/enrol/keystore"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/deletemark"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/atomicfile"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/unixsock"
)

// ErrEnrolment is returned when an enrolment daemon other than a Testudo node runs on
// the master. Such a daemon keeps client.keys in memory and would overwrite our lines.
var ErrEnrolment = errors.New("an enrolment service is running and owns client.keys; stop it during the simulation")

// lockKeys takes the lock that all Testudo processes use for a node's client.keys. A
// running node rereads the file after the lock is released. If an enrolment daemon
// other than Testudo is running, lockKeys returns ErrEnrolment.
func lockKeys(ctx context.Context, home string, root confine.Dir) (*keystore.Guard, error) {
	if err := root.MkdirAll(layout.RunDir, 0o770); err != nil {
		return nil, fmt.Errorf("lock client.keys: %w", err)
	}
	guard, err := keystore.Lock(ctx, root)
	if err != nil {
		return nil, err
	}
	if served := !guard.Open && unixsock.Probe(ctx, filepath.Join(home, layout.EnrolSocket)) == nil; !served {
		return guard, nil
	}
	guard.Release()
	return nil, fmt.Errorf("%s: %w", home, ErrEnrolment)
}

// openKeys reads a node's client.keys. A missing file counts as empty.
func openKeys(root confine.Dir) (*keyFile, error) {
	data, err := root.ReadFile(layout.Keys)
	if err == nil { // check the syntax: refuse a file that the nodes couldn't read
		_, err = agent.ReadKeys(bytes.NewReader(data), agent.KeyLimits{}, func(agent.Key) {})
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("read client.keys: %w", err)
	}
	return parseKeys(string(data)), nil
}

// writeKeys rewrites client.keys: first all other lines, unchanged, then the simulated
// agents. If the file would be empty, it writes one agent marked as removed, because the
// master treats an empty client.keys as an accident and doesn't distribute it.
func writeKeys(root confine.Dir, guard *keystore.Guard, k *keyFile) error {
	if err := guard.RecordHighest(k.highest); err != nil {
		return err
	}
	var b bytes.Buffer
	b.Write(k.others)
	if len(k.others) > 0 && !bytes.HasSuffix(k.others, []byte("\n")) {
		b.WriteByte('\n')
	}
	for _, id := range slices.Sorted(maps.Keys(k.ours)) {
		fmt.Fprintf(&b, "%s %s any %s\n", id, Name(id), k.ours[id].Reveal())
	}
	if b.Len() == 0 {
		fmt.Fprintf(&b, "%s !%s any %s\n", k.highest, Name(k.highest), newKey().Reveal())
	}
	options := atomicfile.Options{Sync: true}
	if _, err := root.Lstat(layout.Keys); errors.Is(err, fs.ErrNotExist) {
		options.Mode = 0o640
	}
	if err := atomicfile.Write(root, layout.Keys, b.Bytes(), options); err != nil {
		return fmt.Errorf("write client.keys: %w", err)
	}
	return nil
}

// maxID is the highest valid agent id.
const maxID agent.ID = 99_999_999

// extend adds keys until there are count simulated agents, and reports whether it added
// any. The new ids are higher than every id in the file and higher than the parameter
// "above".
func (k *keyFile) extend(count int, above agent.ID) (changed bool, err error) {
	next := max(k.highest, above)
	for len(k.ours) < count {
		next++
		if next > maxID {
			return false, fmt.Errorf("no ids are left for more agents: the highest is %s", maxID)
		}
		k.ours[next] = newKey()
		k.highest, changed = next, true
	}
	return changed, nil
}

// agentConf returns the agent.conf of a simulated group.
func agentConf(group string) []byte {
	return fmt.Appendf(nil, "%s\n<agent_config>\n  <labels>\n    <label key=\"simulated.group\">%s</label>\n  </labels>\n</agent_config>\n", groupMark, group)
}

// makeGroup creates a group's directory, with the same owner as etc/shared. It builds
// the directory elsewhere and renames it into place, so that a watching node never sees
// it incomplete or unreadable.
func makeGroup(root confine.Dir, group string) (err error) {
	dir, fresh := filepath.Join(layout.SharedDir, group), filepath.Join(filepath.Dir(layout.SharedDir), "."+group)
	if _, err := root.Lstat(dir); err == nil {
		return nil
	}
	defer func() {
		if err != nil {
			err = errors.Join(fmt.Errorf("make group %s: %w", group, err), root.RemoveAll(fresh))
		}
	}()
	if err := root.RemoveAll(fresh); err != nil { // left over from an interrupted run
		return err
	}
	if err := root.Mkdir(fresh, 0o770); err != nil {
		return err
	}
	err = atomicfile.Write(root, filepath.Join(fresh, "agent.conf"), agentConf(group), atomicfile.Options{Mode: 0o660})
	if err != nil {
		return err
	}
	return root.Rename(fresh, dir)
}

// groupsOf returns the sorted names in etc/shared that match groupName.
func groupsOf(root confine.Dir) ([]string, error) {
	dir, err := root.Open(layout.SharedDir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("look for groups: %w", err)
	}
	defer dir.Close()
	names, err := dir.Readdirnames(-1)
	if err != nil {
		return nil, fmt.Errorf("look for groups: %w", err)
	}
	names = slices.DeleteFunc(names, func(name string) bool { return !groupName.MatchString(name) })
	sort.Strings(names)
	return names, nil
}

// ownGroup reports whether a group's agent.conf starts with groupMark.
func ownGroup(root confine.Dir, group string) bool {
	conf, err := root.ReadFile(filepath.Join(layout.SharedDir, group, "agent.conf"))
	return err == nil && bytes.HasPrefix(conf, []byte(groupMark))
}

// removeTries is the maximum number of attempts to remove a directory while a node
// keeps creating files in it.
const removeTries = 10

// removeGroup deletes a group's agent.conf, its merged.mg and its directory. If the
// directory holds other files, it is kept and the result is false.
func removeGroup(root confine.Dir, group string) (removed bool, err error) {
	dir := filepath.Join(layout.SharedDir, group)
	deletemark.Announce(root, filepath.Join(dir, "agent.conf"))
	for range removeTries { // retry, because a node may be recreating merged.mg right now
		for _, name := range []string{layout.MergedName, "agent.conf"} {
			if err := root.Remove(filepath.Join(dir, name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
				return false, fmt.Errorf("remove group %s: %w", group, err)
			}
		}
		err := root.Remove(dir)
		if err == nil || errors.Is(err, fs.ErrNotExist) {
			return true, nil
		}
		if !errors.Is(err, syscall.ENOTEMPTY) {
			return false, fmt.Errorf("remove group %s: %w", group, err)
		}
	}
	return false, nil
}
