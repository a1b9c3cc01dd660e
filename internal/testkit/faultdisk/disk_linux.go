package faultdisk

import (
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"testudo/internal/testkit/check"
	"testudo/internal/testkit/need"
)

const (
	// size leaves a node its reserve. The image is sparse.
	size = "4G"

	shutDown       = 0x8004587d // EXT4_IOC_SHUTDOWN
	withoutJournal = 2          // EXT4_GOING_FLAGS_NOLOGFLUSH
)

// Disk is a mounted file system.
type Disk struct {
	t          *testing.T
	image, dir string
}

// Mount mounts an empty file system on dir until the test ends, or skips the test.
func Mount(t *testing.T, dir string) *Disk {
	t.Helper()
	need.LoopDevice.Require(t)
	d := &Disk{t: t, image: filepath.Join(t.TempDir(), "disk"), dir: dir}
	d.run("mkfs.ext4", "-q", "-E", "lazy_itable_init=1,lazy_journal_init=1", d.image, size)
	d.mount()
	d.startJanitor()
	check.Must(t, os.Remove(filepath.Join(dir, "lost+found")))
	return d
}

func (d *Disk) mount() { d.run("mount", "-o", "loop,noatime,noinit_itable", d.image, d.dir) }

// startJanitor starts a process that thaws and unmounts the disk when its input ends. That happens
// even if the test is killed. Without the thaw, a process that waits for the frozen disk could never end.
func (d *Disk) startJanitor() {
	janitor := exec.Command("sh", "-c", `read -r _; fsfreeze --unfreeze "$0"; umount --lazy "$0"`, d.dir) //nolint:gosec,noctx // it must outlive the test
	janitor.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	input, err := janitor.StdinPipe()
	check.Must(d.t, err)
	check.Must(d.t, janitor.Start())
	d.t.Cleanup(func() {
		check.Must(d.t, input.Close())
		check.Must(d.t, janitor.Wait())
	})
}

// Sync writes everything to the disk.
func (d *Disk) Sync() { d.run("sync", "--file-system", d.dir) }

// Freeze makes all writes wait, until Thaw.
func (d *Disk) Freeze() { d.run("fsfreeze", "--freeze", d.dir) }

// Thaw lets the waiting writes go on.
func (d *Disk) Thaw() { d.run("fsfreeze", "--unfreeze", d.dir) }

// CutPower drops all writes that haven't reached the disk, and mounts it again. Stop the processes
// that use the disk first.
func (d *Disk) CutPower() {
	root, err := os.Open(d.dir)
	check.Must(d.t, err)
	check.Must(d.t, unix.IoctlSetPointerInt(int(root.Fd()), shutDown, withoutJournal), root.Close())
	check.Eventually(d.t, "the disk is unmounted", func() bool { // a starting child may hold a copy of a descriptor
		return unix.Unmount(d.dir, 0) == nil
	})
	// Another test's mount namespace may keep the dead file system alive, and mount would reuse it for the same file.
	d.run("cp", "--sparse=always", d.image, d.image+".new")
	check.Must(d.t, os.Rename(d.image+".new", d.image))
	d.mount()
}

func (d *Disk) run(program string, args ...string) {
	d.t.Helper()
	output, err := exec.Command(program, args...).CombinedOutput() //nolint:gosec,noctx // Thaw must work after the test's end
	if err != nil {
		d.t.Fatalf("%s: %v: %s", program, err, output)
	}
}
