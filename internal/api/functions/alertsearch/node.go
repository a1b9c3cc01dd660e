package alertsearch

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/platform/buildinfo"
)

// errOutdated replaces an answer that lacks the flag Withholds, and so may hold data that the user
// mustn't read. A master of Testudo 0.4 still admits workers that send such answers.
const errOutdated = sentence("It runs " + buildinfo.Outdated + ". Upgrade it to " + buildinfo.PreviousRelease + " first.")

// findOn sends a request to one node.
func (c *Cluster) findOn(ctx context.Context, who User, n Node, r request) (reply, error) {
	r.Sent = time.Now()
	r.KnowsAccounts = true
	found, err := ask[reply](ctx, c, who, n, findFunction, "request", &r)
	if err != nil {
		return reply{}, r.explainRefusal(err)
	}
	found.lacksArchiveGaps = r.Archives && r.Bucket == nil && !found.KnowsArchiveGaps
	if !found.Withholds {
		return reply{}, errOutdated
	}
	found.lacksRemoved = !found.KnowsRemoved && c.needsRemovedAgents(who, r.Text)
	problem := nodeLacksAccounts
	if r.Bucket != nil {
		problem = readerLacksAccounts
	}
	found.Problems = append(found.Problems, r.accountProblems(found.KnowsAccounts, problem)...)
	return r.checkStates(found)
}

// explainRefusal adds the likely cause to a node's error, if a valid query has a short name that
// Testudo 0.4 lacks. That release answers with an internal error.
func (q *Query) explainRefusal(err error) error {
	name := ""
	if i := slices.IndexFunc(q.Top, alertquery.IsNewName); i >= 0 {
		name = q.Top[i]
	}
	query, _ := alertquery.Parse(q.Text) // the query is valid
	query.Conditions(func(e *alertquery.Expr) { name = cmp.Or(name, e.NewName) })
	if name == "" || !strings.HasPrefix(err.Error(), answersPrefix) {
		return err
	}
	return sentence(strings.TrimSuffix(err.Error(), ".") + ". If it runs an earlier release, it can’t search for “" + name + "”; upgrade it.")
}

// lacksRemovedNote follows the name of a node whose reply lacks the flag KnowsRemoved.
const lacksRemovedNote = " runs an earlier release, so its alerts of removed agents match no group. Upgrade it."

// needsRemovedAgents reports whether the answer to a valid query may depend on the groups of removed agents.
func (c *Cluster) needsRemovedAgents(who User, text string) bool {
	if c.cfg.HasRemovedAgents == nil || !c.cfg.HasRemovedAgents() {
		return false
	}
	usesGroups := who.isLimited()
	query, _ := alertquery.Parse(text) // the query is valid
	query.Conditions(func(e *alertquery.Expr) { usesGroups = usesGroups || e.Op == alertquery.InGroup })
	return usesGroups
}

// In Testudo 0.4, "user" stands for fewer fields, and for one spelling of an account.
const (
	lacksAccounts       = " runs an earlier release, in which “user” finds fewer accounts and spellings."
	nodeLacksAccounts   = "It" + lacksAccounts + " Upgrade it."
	askerLacksAccounts  = "The node that you have asked" + lacksAccounts + " Ask an upgraded node."
	readerLacksAccounts = "The reader of the bucket" + lacksAccounts + " Upgrade the master."
)

// accountProblems returns the problem if a valid query tests or counts "user", and the other node
// hasn't set the flag KnowsAccounts.
func (q *Query) accountProblems(knowsAccounts bool, problem string) []string {
	if knowsAccounts {
		return nil
	}
	usesAccounts := slices.Contains(q.Top, alertquery.User)
	query, _ := alertquery.Parse(q.Text) // the query is valid
	query.Conditions(func(e *alertquery.Expr) { usesAccounts = usesAccounts || e.IsOfUser })
	if !usesAccounts {
		return nil
	}
	return []string{problem}
}

// followOn asks one node for its new alerts.
func (c *Cluster) followOn(ctx context.Context, who User, n Node, r followRequest) (followReply, error) {
	r.KnowsAccounts = true
	found, err := ask[followReply](ctx, c, who, n, followFunction, "request", r)
	if err != nil {
		return followReply{}, r.explainRefusal(err)
	}
	if !found.Withholds {
		return followReply{}, errOutdated
	}
	found.Problems = append(found.Problems, r.accountProblems(found.KnowsAccounts, nodeLacksAccounts)...)
	return found, nil
}

// alertOn asks one node for an alert. The result is nil if the node doesn't have it.
func (c *Cluster) alertOn(ctx context.Context, who User, n Node, at Position) (*Alert, error) {
	a, err := ask[*Alert](ctx, c, who, n, alertFunction, "position", at)
	if a != nil && !a.Withholds {
		return nil, errOutdated
	}
	return a, err
}
