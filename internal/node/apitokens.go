package node

import (
	"context"

	"testudo/internal/api/functions"
	"testudo/internal/cluster/transport/member"
	"testudo/internal/feature/apitoken"
)

// masterAPITokens builds the keeper of the scripts' tokens.
func (s *roleRunner) masterAPITokens(_ context.Context, r *role) (rolePart, error) {
	end := apitoken.NewMaster(apitoken.Config{
		Tables: r.tables,
		Users:  r.master.users,
		Clock:  s.clock,
		Health: r.health,
		Log:    s.taskLog("API"),
	})
	s.tokens.SetAPITokens(end)
	r.master.security.SetTokenRoles(end.Roles)
	return rolePart{
		exchanges: []member.Exchange{end},
		tasks:     []task{{"API tokens", end.Run}},
		functions: []functions.Part{end},
	}, nil
}

func (s *roleRunner) workerAPITokens(_ context.Context, r *role) (rolePart, error) {
	return rolePart{exchanges: []member.Exchange{apitoken.NewWorker(r.tables)}}, nil
}
