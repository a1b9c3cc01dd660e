package webui

import (
	"maps"
	"net/http"
	"net/url"
	"slices"
)

// filled returns the named parameters of a query, without the empty ones.
func filled(query url.Values, names ...string) url.Values {
	values := url.Values{}
	for _, name := range names {
		if query.Get(name) != "" {
			values[name] = query[name]
		}
	}
	return values
}

func badFilter(text string) *problem {
	return &problem{http.StatusBadRequest, "A filter isn’t valid.", text + " Go back and correct it."}
}

// address builds a URL from a path and a query, after setting one parameter or, if value is
// empty, removing it.
func address(path string, query url.Values, name, value string) string {
	query = maps.Clone(query)
	delete(query, name)
	if value != "" {
		query[name] = []string{value}
	}
	if len(query) == 0 {
		return path
	}
	return path + "?" + query.Encode()
}

// option is an entry of a <select> element. The template "options" renders a list of them.
type option struct {
	Value, Name string
	Selected    bool
}

// choose returns a copy of options in which the option with the given value is selected. If
// no option has that value, it appends one, so that the form always shows the filter that
// is in effect.
func choose(value string, options ...option) []option {
	options = slices.Clone(options)
	i := slices.IndexFunc(options, func(o option) bool { return o.Value == value })
	if i < 0 {
		return append(options, option{value, value, true})
	}
	options[i].Selected = true
	return options
}

// anyOf returns the option "Any", followed by an option for each name. The option that
// matches value is selected.
func anyOf(value string, names []string) []option {
	options := append(make([]option, 0, 1+len(names)), option{Name: "Any"})
	for _, name := range names {
		options = append(options, option{Value: name, Name: name})
	}
	return choose(value, options...)
}
