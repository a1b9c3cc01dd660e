package alertsearch

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strconv"

	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/installation/agent"
)

// groupsPerRead keeps the clauses that select groups below the indexer's limit.
const groupsPerRead = 100

// nameFields lists the fields that can name an alert's agent or device. The first that exists counts.
var nameFields = []string{alertquery.AgentDevice, alertquery.AgentlessHost, alertquery.AgentName}

var groupFields = append([]string{alertquery.RuleID, alertquery.AgentID}, nameFields...)

// groupKeyOf returns the group of a bucket. A missing rule or agent is 0.
func groupKeyOf(bucket tree) groupKey {
	rule, _ := strconv.ParseInt(bucket.at("key").text(alertquery.RuleID), 10, 32)
	id, _ := agent.ParseID(bucket.at("key").text(alertquery.AgentID))
	name := ""
	for _, field := range nameFields {
		name = cmp.Or(name, bucket.at("key").text(field))
	}
	return groupKey{Rule: int32(rule), Agent: id, Host: hostOf(id, []byte(name))}
}

// ofGroups selects the documents of some groups, and few others.
func ofGroups(groups []*Group) object {
	agents := map[int][]string{}
	var hosts []string
	for _, g := range groups {
		agents[g.Rule] = append(agents[g.Rule], g.Agent.String())
		hosts = append(hosts, g.Host)
	}
	rules := make([]object, 0, len(agents))
	for rule, ids := range agents {
		ofRule := oneOf(alertquery.RuleID, []string{strconv.Itoa(rule)}, "0")
		ofAgents := oneOf(alertquery.AgentID, ids, agent.Manager.String())
		rules = append(rules, allOf(ofRule, ofAgents))
	}
	return allOf(anyOf(rules...), oneOf(alertquery.AgentDevice, append(hosts, ""), ""))
}

// countGroups reads each group's count, level and time range into s.groups.
func (s *indexerSearch) countGroups(ctx context.Context, _ *reply) error {
	if s.Groups == 0 {
		return nil
	}
	c := &s.groups
	c.groups = map[groupKey]*countedGroup{}
	c.rules = map[int]int{}
	aggs := object{"level": object{"max": object{"field": alertquery.RuleLevel}}}
	maps.Copy(aggs, rangeAggs)
	isCut, err := s.eachBucket(ctx, s.matches(), groupFields, aggs, bucketsPerPage, maxCountedGroups, func(b tree) {
		key := groupKeyOf(b)
		first := b.at("first").number("value")
		last := b.at("last").number("value")
		if c.groups[key] == nil {
			c.groups[key] = &countedGroup{first: first}
		}
		g := c.groups[key]
		g.count += b.count()
		g.level = max(g.level, int(b.at("level").number("value")))
		g.first = min(g.first, first)
		g.latest.time = max(g.latest.time, last)
		c.rules[int(key.Rule)] += b.count()
	})
	if isCut {
		s.report("The indexer has more than %d groups, and the others aren’t listed. Narrow the search.", maxCountedGroups)
	}
	return err
}

// addGroups adds the top groups and those of request.Wanted to r, unless r has them already.
func (s *indexerSearch) addGroups(ctx context.Context, r *reply) error {
	if s.Groups == 0 {
		return nil
	}
	known := r.Groups.List // the new list begins with these
	r.Groups = s.groups.report(s.request, s.Wanted.Groups, nil)
	var fresh []*Group
	for i := copy(r.Groups.List, known); i < len(r.Groups.List); i++ {
		if g := &r.Groups.List[i].Group; g.Count > 0 {
			fresh = append(fresh, g)
		}
	}
	for batch := range slices.Chunk(fresh, groupsPerRead) {
		if err := s.describeGroups(ctx, batch); err != nil {
			return err
		}
	}
	return nil
}

// describeGroups adds the bars, the caption and the newest match to groups.
func (s *indexerSearch) describeGroups(ctx context.Context, groups []*Group) error {
	byKey := map[groupKey]*Group{}
	for _, g := range groups {
		byKey[g.key()] = g
	}
	aggs := object{
		"bars":   object{"histogram": histogram(s.GroupAxis)},
		"latest": object{"top_hits": object{"size": 1, "sort": newestFirst, "_source": []string{nodeName}}},
	}
	maps.Copy(aggs, s.captionAggs())
	buckets := map[*Group]tree{}
	maps.Copy(aggs, s.seenAggs())
	var places []Row
	match := allOf(s.matches(), ofGroups(groups))
	_, err := s.eachBucket(ctx, match, groupFields, aggs, 4*groupsPerRead, maxCountedGroups, func(b tree) {
		g := byKey[groupKeyOf(b)]
		if g == nil {
			return
		}
		buckets[g] = b
		g.Seen.add(seenIn(b, g))
		for _, bar := range b.buckets("bars") {
			g.Bars[s.GroupAxis.index(bar.number("key"))] += bar.count()
		}
		for _, h := range b.at("latest").at("hits").list("hits") {
			if sort, _ := h["sort"].([]any); len(sort) > 0 {
				ms, _ := sort[0].(float64)
				places = append(places, s.place(h.text("_id"), int64(ms), h.at("_source").at("cluster").text("node")))
			}
		}
	})
	if err != nil || len(places) == 0 {
		return err
	}
	slices.SortFunc(places, byTime)
	rows, err := s.read(ctx, places, false)
	for _, row := range rows {
		key := groupKey{Rule: int32(row.Rule), Agent: row.Agent, Host: hostOf(row.Agent, []byte(row.AgentName))}
		if g := byKey[key]; g != nil {
			g.Latest = row
			g.Caption = s.captionOf(g, buckets[g])
		}
	}
	return err
}
