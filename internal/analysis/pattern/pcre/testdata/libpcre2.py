"""Answers with the system's libpcre2. Each line of the input is a pattern and some
texts, in hex and separated by commas. Each line of the output is a JSON list with one
answer for each text, or null if the library refuses the pattern. An answer is the
library's result code, followed by the offsets of the match and its groups."""
import ctypes as c
import json
import sys

lib = c.CDLL("libpcre2-8.so.0")
pointer, size = c.c_void_p, c.c_size_t


def function(name, result, *arguments):
    f = getattr(lib, "pcre2_" + name + "_8")
    f.restype, f.argtypes = result, arguments
    return f


build = function("compile", pointer, c.c_char_p, size, c.c_uint32, pointer, pointer, pointer)
match = function("match", c.c_int, pointer, c.c_char_p, size, size, c.c_uint32, pointer, pointer)
free = function("code_free", None, pointer)
data = function("match_data_create", pointer, c.c_uint32, pointer)(1000, None)
offsets = function("get_ovector_pointer", c.POINTER(c.c_ssize_t), pointer)(data)

for line in sys.stdin:
    pattern, *texts = map(bytes.fromhex, line.strip().split(","))
    code = build(pattern, len(pattern), 0, c.byref(c.c_int()), c.byref(size()), None)
    answers = None
    if code:
        answers = []
        for text in texts:
            result = match(code, text, len(text), 0, 0, data, None)
            answers.append([result] + offsets[: 2 * max(result, 0)])
        free(code)
    print(json.dumps(answers))
