package statusview

import (
	"testudo/internal/analysis/notify/forward"
	"testudo/internal/cluster/transport/operator"
)

// ReceiptCommand corrects a node's status after "alerts test" or "alerts resend" has reached a destination.
var ReceiptCommand = operator.Command[forward.Receipt, struct{}]{Name: "t_receipt", OnWorker: operator.Answered}
