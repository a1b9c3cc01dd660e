package alertsearch

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/installation/agent"
	"testudo/internal/platform/sorted"
)

const (
	bucketsPerPage = 20_000 // below search.max_buckets, which is 65,535
	maxAgents      = 500_000
)

// indexerSearch answers a request from the indexer, as a node does from its files.
type indexerSearch struct {
	*indices
	*request
	types   fieldTypes
	visible clearance
	match   object // the documents that match, whatever their level
	closed  object // the closed documents; nil without Query.State
	groups  groupCounter
	guards  guards

	doubts doubts

	problems          // what is missing
	notes    problems // what can differ
}

// newSearch prepares a search among the documents that supplied selects.
func (in *indices) newSearch(ctx context.Context, who User, r *request, supplied object) (s *indexerSearch, err error) {
	ctx, cancel := context.WithTimeout(ctx, in.timeout)
	defer cancel()
	s = &indexerSearch{indices: in, request: r}
	if s.types, err = in.fields(ctx); err != nil {
		return nil, err
	}
	selected, err := in.Store.newFilter(ctx, who.Permissions, &r.Query)
	if err != nil {
		return nil, sentence(fmt.Sprintf("The indexer can’t be searched, because this node can’t look up the agents: %v.", err))
	}
	scope := allOf(between(selected.since, selected.until), supplied)
	var listErr error
	indexed := sync.OnceValue(func() (all []indexedAgent) {
		all, listErr = s.listAgents(ctx, scope)
		for _, a := range all {
			s.doubts |= selected.doubtsAbout(a.id, agent.HashName(a.name))
		}
		return all
	})
	ids := func(passes func(agent.ID) bool) []string { return idsOf(indexed(), passes) }
	agents := func(passes clearance) object { return s.ofAgents(indexed(), passes) }
	s.visible = selected.visible
	if s.visible != nil && r.readsQuotes() {
		if err := s.setGuards(ctx, allOf(scope, agents(s.visible))); err != nil {
			return nil, err
		}
	}

	t := translator{
		fields:  s.types,
		node:    in.Store.cfg.Node,
		agents:  agents,
		ids:     ids,
		members: selected.members,
		notes:   &s.notes,
		guards:  s.guards,
	}
	query, err := t.translate(selected.query)
	s.match = allOf(scope, query)
	if s.visible != nil {
		s.match = allOf(s.match, agents(s.visible))
	}
	if err == nil {
		selected.groupStates = in.Store.groupStatesFor(ctx, r)
		err = s.selectState(selected, t)
	}
	if err = cmp.Or(err, listErr); err == nil {
		err = s.skipEarlierPages(ctx)
	}
	if err != nil {
		return nil, err
	}
	return s, nil
}

// between selects the times from since to just before until. Zero means no limit.
func between(since, until time.Time) object {
	limits := object{"format": "epoch_millis"}
	if !since.IsZero() {
		limits["gte"] = since.UnixMilli()
	}
	if !until.IsZero() {
		limits["lt"] = until.UnixMilli()
	}
	return object{"range": object{timeField: limits}}
}

// ofNodes returns clauses for the alerts of some nodes, each before its time unless that is zero.
func (in *indices) ofNodes(before map[string]time.Time) []object {
	byLimit := map[time.Time][]string{}
	for _, name := range sorted.Keys(before) {
		byLimit[before[name]] = append(byLimit[before[name]], name)
	}
	clauses := make([]object, 0, len(byLimit))
	for _, limit := range slices.SortedFunc(maps.Keys(byLimit), time.Time.Compare) {
		clauses = append(clauses, allOf(oneOf(nodeName, byLimit[limit], in.Store.cfg.Node), between(time.Time{}, limit)))
	}
	return clauses
}

// eachBucket visits each combination of the fields' values, page by page, with the aggregations
// aggs. It reports whether it has stopped at limit.
func (s *indexerSearch) eachBucket(ctx context.Context, match object, fields []string, aggs object, size, limit int, visit func(tree)) (isCut bool, err error) {
	sources := make([]object, 0, len(fields))
	for _, field := range fields {
		sources = append(sources, object{field: object{"terms": object{"field": field, "missing_bucket": true}}})
	}
	composite := object{"sources": sources, "size": size}
	for seen := 0; seen < limit; seen += size {
		found, err := s.aggregate(ctx, &s.problems, match, object{"page": object{"composite": composite, "aggs": aggs}})
		buckets := found.buckets("page")
		for _, b := range buckets {
			visit(b)
		}
		if len(buckets) < size {
			return false, err
		}
		composite["after"] = found.at("page")["after_key"]
	}
	return true, nil
}

// matches selects the documents that match, and have the level.
func (s *indexerSearch) matches() object {
	if s.Level <= 0 {
		return s.match
	}
	return allOf(s.match, fromLevel(s.Level))
}

func fromLevel(level int) object {
	return object{"range": object{alertquery.RuleLevel: object{"gte": level}}}
}

// run returns the indexer's part of the result. Its rows have the names of their nodes.
func (s *indexerSearch) run(ctx context.Context) (r reply, err error) {
	ctx, cancel := context.WithTimeout(ctx, s.timeout)
	defer cancel()
	r = reply{Done: true, Progress: 1, Top: make([]nodeTop, len(s.Top)), doubtFlags: s.doubts.flags(), HasStates: true}
	for _, step := range []func(context.Context, *reply) error{s.addRows, s.addCounts, s.addTops, s.countGroups, s.addGroups} {
		if err := step(ctx, &r); err != nil {
			return reply{}, err
		}
	}
	return r, nil
}

// addWanted adds the values and the groups of request.Wanted to the result of run.
func (s *indexerSearch) addWanted(ctx context.Context, r *reply) error {
	ctx, cancel := context.WithTimeout(ctx, s.timeout)
	defer cancel()
	for i, values := range s.Wanted.Values {
		if err := s.addValues(ctx, s.Top[i], &r.Top[i], values); err != nil {
			return err
		}
	}
	return s.addGroups(ctx, r)
}
