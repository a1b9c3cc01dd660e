package apiclient

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strconv"

	"testudo/internal/analysis/input/source"
	"testudo/internal/api/contract"
	"testudo/internal/feature/sourcewatch"
	"testudo/internal/ops/ctl"
)

// Sources does the work of sourcewatch.Command with the user's permissions.
func (c Cluster) Sources(ctx context.Context, r sourcewatch.Request) (source.List, error) {
	if r.Source == "" {
		return c.listSources(ctx, r.Query)
	}
	list, err := c.listSources(ctx, sourcewatch.Query{Limit: 1}) // only a list names the missing nodes
	if err != nil {
		return source.List{}, err
	}
	args := ctl.Args{"source": r.Source, "undo": r.Undo}
	items, err := ctl.Items[source.Item](c.Call(ctx, contract.ByID("acceptSource"), args))
	return source.List{Sources: items, Gaps: list.Gaps}, err
}

func (c Cluster) listSources(ctx context.Context, q sourcewatch.Query) (source.List, error) {
	query := url.Values{"limit": {strconv.Itoa(cmp.Or(q.Limit, ctl.MaxPage))}}
	if q.Search != "" {
		query.Set("match", q.Search)
	}
	text, err := c.API.Do(ctx, http.MethodGet, "/sources?"+query.Encode(), "", nil)
	if err != nil {
		return source.List{}, err
	}
	var answer struct{ Data source.List }
	if err := json.Unmarshal(text, &answer); err != nil {
		return source.List{}, fmt.Errorf("decode the list of sources: %w", err)
	}
	return answer.Data, nil
}
