#include "textflag.h"

#define SYS_clock_gettime 228

GLOBL offsets<>(SB), NOPTR, $8

// The runtime reads both clocks through a pointer to the kernel's clock_gettime.
TEXT ·shiftRuntime(SB), NOSPLIT, $0-8
	MOVQ shared+0(FP), AX
	MOVQ AX, offsets<>(SB)
	LEAQ clockGettime<>(SB), AX
	MOVQ AX, runtime·vdsoClockgettimeSym(SB)
	RET

// clockGettime is called like a C function: DI has the clock's id, and SI points to the seconds.
TEXT clockGettime<>(SB), NOSPLIT|NOFRAME, $0
	MOVQ $SYS_clock_gettime, AX
	SYSCALL
	MOVQ offsets<>(SB), CX
	MOVQ (CX)(DI*8), CX
	ADDQ CX, (SI)
	RET
