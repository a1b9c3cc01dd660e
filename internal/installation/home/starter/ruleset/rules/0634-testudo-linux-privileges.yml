# Linux: gaining the rights of root, and leaving containers.

title: A program was made to run with its owner's rights
id: f5b1feb7-4d55-4d7d-b941-e676d0d4bfea
name: linux_setuid_set
level: medium
tags: [attack.t1548.001]
logsource: {product: linux, category: process_creation}
detection:
  chmod:
    Program: chmod
    CommandLine|re: '^\S+(?: -\S+)* (?:(?:\S+,)?(?:[go]*[ua][go]*)?[+=][rwx]*s\S*|0?[46][0-7]{3}) '
  install:
    Program: install
    CommandLine|re: ' (?:-m ?|--mode=)0?[46][0-7]{3} .*(?:/tmp/|/dev/shm/|sh )'
  browser_sandbox:
    CommandLine|re: '^\S+ \S+ \S+/chrome[-_]sandbox$'
  condition: (chmod or install) and not browser_sandbox
advice:
  means: Whoever starts this file gets its owner's rights, which is a common back door to root.
  check: Look at the file, and ask the administrators whether a product needs that.
  do: If not, remove the bit with chmod u-s, and find out how the intruder became root.
---
title: A program was given a capability that leads to root
id: 7d0a5c7f-999d-4643-9d86-712f8bbfad00
name: linux_capability_granted
level: medium
tags: [attack.t1548]
logsource: {product: linux, category: process_creation}
detection:
  grant:
    Program: setcap
    CommandLine|contains: [cap_setuid, cap_setgid, cap_sys_admin, cap_sys_ptrace, cap_sys_module, cap_dac_, cap_chown, cap_fowner, ' all=', ' =ep ']
  condition: grant
advice:
  means: Whoever starts this program can become root or read every file.
  check: Ask the administrators whether a product needs that.
  do: If not, remove it with setcap -r, and find out how the intruder became root.
---
title: A shell was started so that it keeps borrowed rights
id: 9f31c088-dc23-4256-9834-d740c8a2d14c
name: linux_setuid_shell_run
level: high
tags: [attack.t1548.001]
logsource: {product: linux, category: process_creation}
detection:
  privileged:
    Program: [sh, bash, dash, ash, ksh, zsh]
    CommandLine|re: '^\S+ -p(?: -i)?$'
  script:
    Program: [python, perl, ruby, php]
    CommandLine|contains: setuid(0)
    CommandLine|re: 'system|exec|spawn'
  invalid_user: # sudo before 1.8.28 takes these for root
    - User: ['#-1', '#4294967295']
    - {Program: sudo, CommandLine|contains: ['-u#-1', '-u #-1', '#4294967295']}
  condition: privileged or script or invalid_user
advice:
  means: Somebody used a prepared program or a known flaw to become root without permission.
  check: Look for files with the set-user-id bit or capabilities that no package has installed.
  do: Disconnect the host and reinstall it, and change the passwords and keys that it holds.
---
title: A harmless program was made to start a shell
id: f8c25560-8f59-43a6-b525-c69212ead91b
name: linux_shell_escape
level: medium
tags: [attack.t1548.003]
logsource: {product: linux, category: process_creation}
detection:
  find:
    Program: find
    CommandLine|re: ' -exec(?:dir)? (?:/\S+/)?(?:ba|da|z)?sh(?: -[pi])* \\?;'
  editor:
    Program: [vi, vim, view, nvim, ex]
    CommandLine|re: ' (?:-c |--cmd |\+):?(?:! ?\S*sh\b|shell|sh$|terminal)'
  awk:
    Program: [awk, gawk, mawk]
    CommandLine|re: 'system ?\("(?:/\S+/)?(?:ba|da|z)?sh(?: -[pi])?"'
  interpreter:
    Program: [python, perl, ruby, php, lua]
    CommandLine|re: '^(?!.*(?:[Ss]ocket|fsock|setuid)).*(?:system|exec\w*)[ (]+["''](?:/\S+/)?(?:ba|da|z)?sh["'']'
  option:
    Program: [tar, zip, git, ssh, rsync, man, apt, apt-get, nmap, tcpdump]
    CommandLine|re: '--checkpoint-action=exec|--unzip-command|ProxyCommand=;|Pre-Invoke::=\S*sh\b|^\S*nmap --interactive| -e sh -c '
  launcher:
    Program: [env, nice, timeout, time, stdbuf, flock, xargs, ionice, taskset, strace]
    ParentImage|endswith: /sudo
    CommandLine|re: '^[^=]* (?:/\S+/)?(?:ba|da|z)?sh(?: -[pi])?$'
  condition: find or editor or awk or interpreter or option or launcher
advice:
  means: Somebody got a shell out of a program that sudo may allow them for another purpose.
  check: Ask whoever uses the account, and see with sudo -l -U what it may run.
  do: If it wasn't them, lock the account; in any case, take that program out of the sudo rules.
---
title: The host was searched for programs that lead to root
id: 38dd6ba2-d816-4b49-8f5c-65a133eaf9c7
name: linux_privileges_searched
level: medium
tags: [attack.t1083, attack.t1548.001]
logsource: {product: linux, category: process_creation}
detection:
  setuid:
    Program: find
    CommandLine|re: '^\S+ /(?:usr|bin|usr/bin)? .*-perm [-/+]?(?:0?[46]000|u[=+]s)'
  capabilities:
    Program: getcap
    CommandLine|endswith: ' -r /'
  root: # has nothing to gain, and runs such searches for audits
    User: root
  condition: (setuid or capabilities) and not root
advice:
  means: An ordinary account looked for programs through which it could become root.
  check: Ask whoever uses the account whether they were auditing the host.
  do: If not, lock the account, end its processes, and install the pending updates.
---
title: A container was started with the host's files or processes
id: 9b17fb4e-b4c9-4954-a053-bb5ef592ae3f
name: linux_container_given_host
level: medium
tags: [attack.t1611, attack.t1610]
logsource: {product: linux, category: process_creation}
detection:
  start:
    Program: [docker, podman, nerdctl, ctr]
    CommandLine|contains: [' run ', ' create ']
  whole_disk:
    CommandLine|re: '(?: -v ?| --volume[ =])/(?:etc|root)?/?:/[^ :]*(?::rw)? |(?:source|src)=/,(?!\S*(?:readonly|ro\b))'
  host_processes:
    CommandLine|contains: ' --privileged'
    CommandLine|re: ' --pid[ =]host'
  lxd:
    Program: [lxc, incus]
    CommandLine|contains: [' source=/ ', security.privileged=true]
  condition: (start and (whole_disk or host_processes)) or lxd
advice:
  means: The container can change everything on the host, so whoever started it is as good as root.
  check: Ask whoever uses the account whether they started it.
  do: If not, remove the container, take the account out of the group docker or lxd, and examine the host.
---
title: A process entered the host from a container
id: 40ba14ea-8ab9-4e9d-8e62-71c735165597
name: linux_container_left
level: medium
tags: [attack.t1611]
logsource: {product: linux, category: process_creation}
detection:
  namespace:
    Program: nsenter
    CommandLine|re: ' (?:-t ?|--target[ =])1 .*sh(?: -\w+)?$|/proc/1/ns/mnt.*sh$'
  root_directory:
    Program: chroot
    CommandLine|re: '^\S+ (?:/proc/1/root|/host(?:fs)?/?(?: \S*sh)?$)'
  kernel_helper:
    Redirection|endswith: [/release_agent, /kernel/uevent_helper]
  crash_handler:
    Program: [echo, printf, sysctl]
    CommandLine|re: '[ =]\|(?:/tmp/|/dev/shm/|/proc/|/var/lib/docker/)'
  socket:
    Program: curl
    CommandLine|contains|all: [docker.sock, /containers/create]
  condition: namespace or root_directory or kernel_helper or crash_handler or socket
advice:
  means: A process left its container, and now has the rights of root on the host.
  check: Find out whether an administrator was debugging the node.
  do: If not, disconnect the host, and remove the container and its privileges.
---
title: Everybody may now read the password hashes or change the accounts
id: e4b68865-5b53-4c92-bf9a-aa7f6dadaf4d
name: linux_account_files_opened_up
level: high
tags: [attack.t1222.002]
logsource: {product: linux, category: process_creation}
detection:
  chmod:
    Program: chmod
    CommandLine|re: ' (?:0?[0-7]{2}[2367]|[ao]\+r?w\w*) /etc/(?:passwd|shadow|sudoers|group)\b| (?:0?[0-7]{2}[45]|[ao]?\+r) /etc/shadow'
  condition: chmod
advice:
  means: Any account on this host can now make itself root, or guess the others' passwords.
  check: Ask the administrators whether it was a slip.
  do: Restore the file's permissions, look for changes in it, and change the passwords.
