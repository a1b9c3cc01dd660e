package agentadmin

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"path/filepath"

	"testudo/internal/agents/db/agentreader"
	"testudo/internal/agents/groups"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/layout"
	"testudo/internal/ops/ctl"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/terminal"
)

// homeGroups implements groupSource with the files of a home.
type homeGroups struct{ node ctl.Target }

func (h homeGroups) names(context.Context) ([]string, error) { return GroupNames(h.node.Where), nil }

func (h homeGroups) list(ctx context.Context) (GroupList, error) {
	list, err := listGroups(h.node.Where)
	if err != nil {
		return GroupList{}, err
	}
	if err := countMembers(ctx, h.node.Where, list); err != nil {
		if ctx.Err() != nil {
			return GroupList{}, err
		}
		h.node.Warn("can't count the agents in each group: %s", terminal.OneLine(err.Error()))
	}
	return GroupList{Groups: list, Dir: filepath.Join(h.node.Where, layout.SharedDir)}, nil
}

func (h homeGroups) members(ctx context.Context, group string) *int {
	list := []Group{{Name: group}}
	_ = countMembers(ctx, h.node.Where, list) // after an error, the count stays nil
	return list[0].Agents
}

func (h homeGroups) isOnMaster(ctx context.Context, group string) (bool, error) {
	_, err := h.node.Call(ctx, "listGroupFiles", ctl.Args{"group_list": []string{group}, "limit": 1})
	if errcode.Has(err, errcode.GroupAbsent) {
		return false, nil
	}
	return err == nil, err
}

// GroupNames returns the names of a home's groups, as far as it can read them.
func GroupNames(dir string) []string {
	root, err := confine.Open(dir)
	if err != nil {
		return nil
	}
	defer root.Close()
	names, _ := groups.List(root)
	return names
}

// listGroups lists the agent groups of the node in dir and counts their files.
func listGroups(dir string) ([]Group, error) {
	root, err := confine.Open(dir)
	if err != nil {
		return nil, fmt.Errorf("list groups: %w", err)
	}
	defer root.Close()
	names, err := groups.List(root)
	if err != nil {
		return nil, err
	}
	list := make([]Group, 0, len(names))
	for _, name := range names {
		files, err := countFiles(root, name)
		if err != nil {
			return nil, fmt.Errorf("count the files of group %s: %w", name, err)
		}
		list = append(list, Group{Name: name, Files: &files, Ephemeral: groups.ExpiryOf(root, name).String()})
	}
	return list, nil
}

// countFiles counts the regular files in a group's directory, excluding merged.mg. It
// ignores files that are deleted during the walk.
func countFiles(root confine.Dir, group string) (count int, err error) {
	err = fs.WalkDir(root.FS(), path.Join(layout.SharedDir, group), func(_ string, d fs.DirEntry, err error) error {
		switch {
		case errors.Is(err, fs.ErrNotExist):
		case err != nil:
			return err
		case d.Type().IsRegular() && d.Name() != layout.MergedName:
			count++
		}
		return nil
	})
	return count, err
}

// countMembers asks the node's database how many agents each group has.
func countMembers(ctx context.Context, dir string, list []Group) error {
	reader, err := agentreader.Open(ctx, dir)
	if err != nil {
		return err
	}
	defer reader.Close()
	for i := range list {
		filter := agentreader.Filter{Group: list[i].Name, Limit: 1}
		total, err := reader.List(ctx, filter, func(agentreader.Agent) error { return nil })
		if err != nil {
			return err
		}
		list[i].Agents = &total
	}
	return nil
}
