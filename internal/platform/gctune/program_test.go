package gctune

import (
	"fmt"
	"os"
	"slices"
	"testing"

	"testudo/internal/testkit/check"
)

func TestCleanRegions(t *testing.T) {
	mapping := func(addresses, permissions, file string, anonymous, swap int) string {
		return fmt.Sprintf("%s %s 00000000 fe:00 7    %s\nRss: 64 kB\nAnonymous: %d kB\nSwap: %d kB\nSwapPss: 0 kB\nVmFlags: rd mr\n",
			addresses, permissions, file, anonymous, swap)
	}
	const program = "/opt/my tools/testudo (deleted)"
	smaps := mapping("1000-2000", "r-xp", program, 0, 0) +
		mapping("2000-3000", "r--p", program, 4, 0) + // relocations
		mapping("3000-4000", "r--p", program, 0, 4) + // relocations in swap
		mapping("4000-5000", "rw-p", program, 0, 0) +
		mapping("5000-6000", "r--p", "/chroot"+program, 0, 0) +
		mapping("6000-7000", "r--p", "", 0, 0) +
		mapping("7000-a000", "r--p", program, 0, 0)

	want := []region{{0x1000, 0x2000}, {0x7000, 0xa000}}
	if got := cleanRegions(smaps, program); !slices.Equal(got, want) {
		t.Errorf("the regions are %x, want %x", got, want)
	}
}

func TestUnmapProgram_OfThisProcess(t *testing.T) {
	program, err := os.Readlink("/proc/self/exe")
	check.Must(t, err)
	smaps, err := os.ReadFile("/proc/self/smaps")
	check.Must(t, err)
	if len(cleanRegions(string(smaps), program)) == 0 {
		t.Fatalf("no mapping of %s is clean:\n%s", program, smaps)
	}
	check.Must(t, unmapProgram()) // the process would crash if it lost a page
}
