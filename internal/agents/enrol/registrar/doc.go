// Package registrar decides whether an enrolling agent gets a key
// (docs/internals/enrolment-messages.md, docs/enrolment.md). A Master decides from its keys
// and its agent database; a Worker asks its master. The package also has the server and a
// client of the local enrolment socket
// (docs/internals/enrolment-messages.md#the-enrolment-socket).
//
// A registration is "held" from the moment its key is stored until delivery to the
// agent is confirmed. If the reply is lost, the agent may enrol again and replace its
// held registration, even where the replacement rules would forbid that.
package registrar
