package drain

import (
	"context"
	"time"

	"testudo/internal/cluster/transport/operator"
	"testudo/internal/platform/lifecycle"
)

// UploadCommand has a node upload its latest alerts to the bucket now.
var UploadCommand = operator.Command[struct{}, Uploaded]{Name: "t_upload", OnWorker: operator.Answered}

const (
	uploadTime = 10 * time.Second // bounds UploadCommand
	uploadStep = 50 * time.Millisecond
)

// Uploaded is the answer to UploadCommand.
type Uploaded struct {
	Lacking string `json:"lacking,omitempty"` // what the bucket still lacks
}

// Upload answers UploadCommand. For upload, see Config.Upload.
func Upload(ctx context.Context, upload func(until time.Time) (lacking string)) Uploaded {
	ctx, cancel := context.WithTimeout(ctx, uploadTime)
	defer cancel()
	requested := time.Now()
	for {
		lacking := upload(requested)
		if lacking == "" || !lifecycle.Sleep(ctx, uploadStep) {
			return Uploaded{lacking}
		}
	}
}
