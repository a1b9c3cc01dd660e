package nodeinfo

import (
	"context"
	"fmt"

	"testudo/internal/files/manifest"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/layout"
)

// rulesetDirs is the set of directories whose files get_hash reports. They are written
// like the keys in [manifest.Items].
var rulesetDirs = map[string]bool{layout.RulesDir + "/": true, layout.DecodersDir + "/": true, layout.ListsDir + "/": true}

// hashes implements the get_hash command.
type hashes struct {
	tree  Tree
	items manifest.Items
}

// answer returns a JSON object that maps the path of each rule, decoder and list file
// to its hash. Directories appear in the order of h.items.
func (h hashes) answer(ctx context.Context) ([]byte, error) {
	if h.tree == nil {
		return []byte("{}"), nil
	}
	m, err := h.tree.Manifest(ctx)
	if err != nil {
		return nil, errcode.From(fmt.Errorf("read own files: %w", err))
	}
	dst := append(make([]byte, 0, 4<<10), '{')
	for i := range h.items.List {
		key := h.items.List[i].Key
		if !rulesetDirs[key] {
			continue
		}
		for _, e := range m.Entries() {
			if e.ItemKey != key {
				continue
			}
			if len(dst) > 1 {
				dst = append(dst, ", "...)
			}
			dst = appendText(dst, e.Path)
			dst = append(dst, `: "`...)
			dst = append(append(dst, e.Digest.String()...), '"')
		}
	}
	return append(dst, '}'), nil
}
