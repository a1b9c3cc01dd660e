package failover

import "testudo/internal/cluster/why"

// Election implements why.Elector.
func (r Report) Election() *why.Election { return why.DescribeElection(r.Replica) }
