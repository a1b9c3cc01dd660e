// Package errcode defines Wazuh's numbered errors, with their codes, fixed messages and
// classes (docs/reference/errors.md). It also defines their printed form, and the JSON in which nodes
// send them to each other (docs/internals/wire.md#errors).
//
// Parse treats a peer's payload as untrusted data. It looks names up in fixed tables,
// bounds size and depth, and decodes only strings, numbers, booleans, lists and maps.
package errcode
