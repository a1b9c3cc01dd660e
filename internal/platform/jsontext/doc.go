// Package jsontext reads and writes JSON text without reflection. It is for code that is
// too hot for encoding/json or must match another library byte for byte.
//
// A [Scanner] reads one token at a time, in one of three dialects. The Append functions
// write strings in four forms, which differ only outside printable ASCII:
//
//	function     imitates             DEL      non-ASCII  invalid UTF-8
//	AppendASCII  Python's json.dumps  escaped  escaped    \ufffd
//	AppendUTF8   encoding/json        copied   copied     \ufffd
//	AppendRaw    the C library cJSON  copied   copied     copied
//	AppendValid  cJSON on valid text  copied   copied     the text \xfc
package jsontext

// Text is a string or a byte slice. Accepting both saves callers a copy.
type Text interface{ string | []byte }
