package filesync

import (
	"testing"

	"testudo/internal/files/manifest"
	"testudo/internal/installation/layout"
)

func TestFilesThatFit_KeepsKeysAndSmallFiles(t *testing.T) {
	m, _ := manifest.New([]manifest.Entry{{Path: "a", Size: 8}, {Path: "b", Size: 3}, {Path: layout.Keys, Size: 99}})
	if files, leftOut := filesThatFit(m, 10); leftOut != 1 || files[0].Path != "b" || files[1].Path != layout.Keys {
		t.Errorf("%v, %d left out", files, leftOut)
	}
}
