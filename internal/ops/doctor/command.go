package doctor

import (
	"testudo/internal/cluster/transport/operator"
	"testudo/internal/node/remotectl"
)

// Command asks a remote node to examine itself. Package remotectl declares it, but can't name Report.
var Command = operator.Command[remotectl.DoctorQuery, Report](remotectl.Doctor)
