package agentadmin

import (
	"context"
	"fmt"
	"slices"

	"testudo/api/client"
	"testudo/internal/ops/ctl"
)

// maxCountedGroups is the maximum number of remote groups for which files are counted. Each
// group takes a request, and the API allows 300 a minute by default.
const maxCountedGroups = 100

// apiGroups implements groupSource with the groups that a user of the API may read.
type apiGroups struct {
	node  ctl.Target
	known []string // the result of names, once it has one
}

func (s *apiGroups) get(ctx context.Context, args ctl.Args) ([]client.Group, error) {
	return ctl.Items[client.Group](s.node.Call(ctx, "listGroups", args))
}

func (s *apiGroups) names(ctx context.Context) ([]string, error) {
	if s.known != nil {
		return s.known, nil
	}
	all, err := s.get(ctx, ctl.Args{"limit": ctl.MaxPage})
	for _, g := range all {
		s.known = append(s.known, g.Name)
	}
	return s.known, err
}

func (s *apiGroups) list(ctx context.Context) (GroupList, error) {
	all, err := s.get(ctx, ctl.Args{"limit": ctl.MaxPage})
	if err != nil {
		return GroupList{}, s.node.Advise(err)
	}
	list := make([]Group, len(all))
	for i, g := range all {
		list[i] = Group{Name: g.Name, Agents: &g.Count, Ephemeral: g.Ephemeral}
		if len(all) > maxCountedGroups {
			continue
		}
		args := ctl.Args{"group_list": []string{g.Name}, "q": "filename!=merged.mg;filename!=ar.conf", "limit": 1}
		files, err := s.node.Call(ctx, "listGroupFiles", args)
		if err != nil {
			return GroupList{}, fmt.Errorf("count the files of group %s: %w", g.Name, s.node.Advise(err))
		}
		list[i].Files = &files.Total
	}
	return GroupList{Groups: list}, nil
}

func (s *apiGroups) members(ctx context.Context, group string) *int {
	found, _ := s.get(ctx, ctl.Args{"group_list": []string{group}}) // the user may lack the permission
	if len(found) != 1 {
		return nil
	}
	return &found[0].Count
}

func (s *apiGroups) isOnMaster(ctx context.Context, group string) (bool, error) {
	known, err := s.names(ctx)
	return slices.Contains(known, group), err
}
