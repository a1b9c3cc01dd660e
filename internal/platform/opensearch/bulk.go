package opensearch

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strconv"
	"sync"

	"github.com/klauspost/compress/gzip"

	"testudo/internal/platform/jsontext"
)

const bulkPath = "/_bulk?filter_path=errors,items.*.status,items.*.error"

// Item is the answer to one action of a bulk request.
type Item struct {
	Status int
	Err    *Error // nil if the action succeeded, or deleted a document that didn't exist
}

// compressors holds gzip writers, because each one allocates about a megabyte.
var compressors = sync.Pool{New: func() any {
	w, _ := gzip.NewWriterLevel(nil, gzip.BestSpeed) // the level is valid
	return w
}}

// Bulk sends body, which has the given number of actions in the format of _bulk, and
// returns their answers in the same order. An error concerns the whole request; some of the
// actions may have been carried out nevertheless.
func (c *Client) Bulk(ctx context.Context, body []byte, actions int) (items []Item, err error) {
	var packed bytes.Buffer
	w := compressors.Get().(*gzip.Writer)
	w.Reset(&packed)
	_, _ = w.Write(body) // a bytes.Buffer doesn't fail
	_ = w.Close()
	compressors.Put(w)
	header := http.Header{"Content-Type": {"application/x-ndjson"}, "Content-Encoding": {"gzip"}}
	err = c.send(ctx, request{http.MethodPost, bulkPath, header, packed.Bytes()}, func(answer []byte) (err error) {
		items, err = readItems(answer, actions)
		return err
	})
	return items, err
}

// readItems reads an answer such as {"items":[{"create":{"status":201}}]}.
func readItems(answer []byte, want int) ([]Item, error) {
	items := make([]Item, 0, want)
	in := jsontext.NewScanner(answer, jsontext.Strict)
	for in.Enter('{'); in.More('}'); {
		if string(in.Key()) != "items" {
			in.Skip(maxDepth)
			continue
		}
		for in.Enter('['); len(items) <= want && in.More(']'); {
			var item Item
			for in.Enter('{'); in.More('}'); {
				in.Key() // the action
				readItem(&in, &item)
			}
			if item.Err == nil && item.Status/100 != 2 && item.Status != http.StatusNotFound {
				item.Err = &Error{}
			}
			if item.Err != nil {
				item.Err.Status = item.Status
			}
			items = append(items, item)
		}
	}
	if err := in.End(); err != nil {
		return nil, err
	}
	if len(items) != want {
		return nil, fmt.Errorf("it has %d items for %d actions", len(items), want)
	}
	return items, nil
}

// maxDepth bounds the nesting of an answer's values, such as the causes of an error.
const maxDepth = 64

func readItem(in *jsontext.Scanner[[]byte], item *Item) {
	for in.Enter('{'); in.More('}'); {
		switch string(in.Key()) {
		case "status":
			item.Status, _ = strconv.Atoi(string(in.Number())) // 0 counts as a failure
		case "error":
			text := in.Value(maxDepth)
			if json.Unmarshal(text, &item.Err) != nil {
				item.Err = &Error{Reason: string(text)}
			}
		default:
			in.Skip(maxDepth)
		}
	}
}
