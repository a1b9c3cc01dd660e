// Package wire encodes and decodes the cluster protocol: frames, messages divided into
// several frames, and payload encryption. Package session decides which messages are
// sent and when.
//
// A frame has this layout, with big-endian numbers (docs/internals/wire.md#frames):
//
//	0               4               8                              20
//	+---------------+---------------+------------------------------+-------------
//	| counter  u32  | length   u32  | command field, 12 bytes      | payload
//	+---------------+---------------+------------------------------+-------------
//	                                  name(1..11) 0x20 '-'... flag
//
// With a [Key], the payload is a base64 Fernet token
// (docs/internals/wire.md#encryption). Without one, as on the local socket, it is
// plaintext. A plaintext longer than [Chunk] is encrypted as a whole and then cut into
// several frames with the same counter. All but the last have the flag 'd'
// (docs/internals/wire.md#divided-messages).
package wire
