package alertsearch

import (
	"strconv"

	"testudo/internal/platform/logging"
)

const (
	descriptionField = "rule.description"
	sourceField      = "data.srcip"

	// maxDescriptions is how many different descriptions of a group or rule the indexer lists.
	maxDescriptions = 20
)

// captionAggs returns the aggregations that captionOf and labelRule read.
func (s *indexerSearch) captionAggs() object {
	aggs := object{}
	for field, size := range map[string]int{descriptionField: maxDescriptions, sourceField: 1} {
		if s.types.isKeyword(field) {
			aggs[field] = object{"terms": object{"field": field, "size": size}}
		}
	}
	return aggs
}

// commonTerm returns the words that a field's listed values share, and how many documents have these values.
func commonTerm(bucket tree, field string) (text string, count int) {
	for _, term := range bucket.buckets(field) {
		value := logging.Shorten(term.text("key"), maxDescription)
		if count > 0 {
			value = commonText(text, value)
		}
		text = value
		count += term.count()
	}
	return text, count
}

// captionOf returns the caption of a group that has its Latest. The bucket may hold only a part of the group.
func (s *indexerSearch) captionOf(g *Group, bucket tree) Caption {
	description, count := commonTerm(bucket, descriptionField)
	if count != g.Count {
		description = s.Store.generalise(&g.Latest)
	}
	source, count := commonTerm(bucket, sourceField)
	if count == g.Count && g.Latest.Hint == sourcePrefix+source {
		return Caption{description, g.Latest.Hint}
	}
	return Caption{Description: description}
}

// labelRule sets the label of a value, if its bucket is that of a rule.
func (s *indexerSearch) labelRule(v *nodeValue, bucket tree) {
	description, count := commonTerm(bucket, descriptionField)
	if count == 0 {
		return
	}
	example := bucket.buckets(descriptionField)[0].text("key")
	if count != v.Count {
		rule, _ := strconv.Atoi(v.Value.Value) // no rule has the id 0
		description = ""
		if wording, isKnown := s.Store.ruleWording(rule, example); isKnown {
			description = wording
		}
	}
	v.setLabel(description, logging.Shorten(example, maxDescription))
}
