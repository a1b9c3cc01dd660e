package enrolport

import "testudo/internal/platform/droppedinput"

// The reasons for which this package drops inputs.
var (
	// dropTooLong means that a request for a key was too long, and was cut.
	dropTooLong = droppedinput.Reason{Name: "enrolment too long"}
	// dropIncomplete means that a connection to the enrolment port ended without a request.
	dropIncomplete = droppedinput.Reason{Name: "enrolment incomplete"}
	// dropTooOften means that a connection was refused, because its address has exceeded enrolment.rate_per_address.
	dropTooOften = droppedinput.Reason{Name: "enrolment too often"}
	// dropPortFull means that an idle connection was closed, because too many agents are enrolling at once.
	dropPortFull = droppedinput.Reason{Name: "enrolment port full"}
	// dropWithoutTLS means that the TLS handshake failed at the enrolment port.
	dropWithoutTLS = droppedinput.Reason{Name: "enrolment without TLS"}
	// dropRefused means that a request for a key was refused (docs/enrolment.md#find-out-why-an-agent-gets-no-key).
	dropRefused = droppedinput.Reason{Name: "enrolment refused"}
	// dropFailed means that a request for a key failed because of an error in the cluster.
	dropFailed = droppedinput.Reason{Name: "enrolment failed"}
	// dropUndone means that an agent disconnected before it received its key, so the node removed the key.
	dropUndone = droppedinput.Reason{Name: "enrolment undone"}
	// dropUnconfirmed means that an agent may not have received its key. The key stays valid, and the agent may
	// enrol again.
	dropUnconfirmed = droppedinput.Reason{Name: "enrolment unconfirmed"}
)
