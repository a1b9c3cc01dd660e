//go:build guest && linux

package guest

import (
	"flag"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"syscall"
	"testing"
	"time"

	"golang.org/x/crypto/ssh"

	"testudo/internal/testkit/check"
	"testudo/internal/testkit/freeport"
)

// patience bounds each wait. Without KVM and on busy cores, the guest is a hundred times slower
// than its host.
const patience = 15 * time.Minute

// The guest's ports that the host can reach.
const (
	sshPort   = 22
	agentPort = 1514
	enrolPort = 1515
)

// kernelOptions suit an emulator. Go programs crawl with exact timers, or any clock but the TSC.
// Random addresses make QEMU translate each program again at each start.
const kernelOptions = "root=/dev/vda ro console=ttyS0 tsc=reliable highres=off nohz=off norandmaps " +
	"mitigations=off init_on_alloc=0 cryptomgr.notests nosoftlockup no_timer_check"

var holdFlag = flag.Bool("hold", false, "after a failure, keep the guest until it is powered off")

// machine is a virtual machine that can't open connections to the outside.
type machine struct {
	debian    string         // the cached kernel and keys
	dir       string         // its disks and its console's output
	addresses map[int]string // the host's loopback address for each forwarded port

	qemu *exec.Cmd
	ssh  *ssh.Client
}

// boot starts a new machine, which has the files of the directory payload in /mnt.
func boot(t *testing.T, payload string) shell { return bootFrom(t, "disk", payload) }

// bootFrom is like boot, for one of the disks of testdata/make-disk.
func bootFrom(t *testing.T, disk, payload string) shell {
	m := &machine{debian: debian(t), dir: t.TempDir(), addresses: map[int]string{}}
	for _, port := range []int{sshPort, agentPort, enrolPort} {
		m.addresses[port] = fmt.Sprintf("127.0.0.1:%d", freeport.New(t))
	}
	onHost(t, `cp --sparse=always "$1" "$2/disk"`, filepath.Join(m.debian, disk), m.dir)
	onHost(t, `chmod -R a+rX "$1"; mkfs.ext4 -q -d "$1" "$2/payload" 1G`, payload, m.dir)
	t.Logf("to log in: ssh -i %s/key ssh://root@%s", m.debian, m.addresses[sshPort])
	t.Cleanup(func() {
		if t.Failed() && *holdFlag {
			t.Log("holding the guest")
			m.qemu.Wait()
		}
		m.cutPower()
	})
	m.powerOn(t)
	sh := shell{t: t, machine: m, workDir: "/mnt"}
	sh.run("echo '/dev/vdb /mnt ext4 defaults' >>/etc/fstab; mount /mnt; sync")
	return sh
}

// powerOn returns once root has logged in.
func (m *machine) powerOn(t *testing.T) {
	network := "user,model=virtio-net-pci,restrict=on,net=192.0.2.0/24"
	for port, address := range m.addresses {
		network += fmt.Sprintf(",hostfwd=tcp:%s-192.0.2.10:%d", address, port)
	}
	m.qemu = exec.Command("qemu-system-x86_64",
		"-accel", accelerator(t), "-m", "4096", "-no-reboot",
		"-display", "none", "-monitor", "none", "-serial", "file:console",
		"-kernel", filepath.Join(m.debian, "kernel"), "-initrd", filepath.Join(m.debian, "initrd"),
		"-append", kernelOptions,
		"-drive", "file=disk,format=raw,if=virtio", "-drive", "file=payload,format=raw,if=virtio",
		"-device", "virtio-rng-pci", "-nic", network)
	m.qemu.Dir = m.dir
	m.qemu.Stderr = os.Stderr
	m.qemu.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL} // a timeout skips the cleanups
	check.Must(t, m.qemu.Start())

	config := m.sshConfig(t, "root")
	check.Within(t, patience, func() string {
		var err error
		if m.ssh, err = m.logIn(config); err != nil {
			console, _ := os.ReadFile(filepath.Join(m.dir, "console"))
			return fmt.Sprintf("log in: %v\n%s", err, console)
		}
		return ""
	})
}

// accelerator chooses KVM only if the processor supports it. Some virtual hosts have a /dev/kvm
// nevertheless, under which Debian's kernel doesn't boot.
func accelerator(t *testing.T) string {
	if !regexp.MustCompile(`\b(vmx|svm)\b`).MatchString(readFile(t, "/proc/cpuinfo")) {
		return "tcg"
	}
	kvm, err := os.OpenFile("/dev/kvm", os.O_RDWR, 0)
	if err != nil {
		return "tcg"
	}
	kvm.Close()
	return "kvm"
}

func (m *machine) sshConfig(t *testing.T, user string) *ssh.ClientConfig {
	key, err := ssh.ParsePrivateKey([]byte(readFile(t, m.debian, "key")))
	check.Must(t, err)
	hostKey, _, _, _, err := ssh.ParseAuthorizedKey([]byte(readFile(t, m.debian, "host-key.pub")))
	check.Must(t, err)
	return &ssh.ClientConfig{
		User:              user,
		Auth:              []ssh.AuthMethod{ssh.PublicKeys(key)},
		HostKeyCallback:   ssh.FixedHostKey(hostKey),
		HostKeyAlgorithms: []string{hostKey.Type()},
	}
}

// logIn has a deadline, because QEMU accepts connections before the guest can answer.
func (m *machine) logIn(config *ssh.ClientConfig) (*ssh.Client, error) {
	conn, err := net.Dial("tcp", m.addresses[sshPort])
	if err != nil {
		return nil, err
	}
	conn.SetDeadline(time.Now().Add(30 * time.Second))
	client, channels, requests, err := ssh.NewClientConn(conn, "guest", config)
	if err != nil {
		return nil, err
	}
	return ssh.NewClient(client, channels, requests), conn.SetDeadline(time.Time{})
}

// cutPower loses all that the guest hasn't handed to its disks. A real disk could also lose its
// own cache.
func (m *machine) cutPower() {
	if m.qemu.Process != nil {
		m.qemu.Process.Kill()
		m.qemu.Wait()
	}
}
