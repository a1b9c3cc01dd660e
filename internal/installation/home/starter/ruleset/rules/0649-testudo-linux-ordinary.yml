# Linux: the filters that several rules share. Its tests are the lines of ordinary days.
#
# A step is excused by the programs that it descends from (docs/reference/sigma.md#ancestry). A working
# directory, a missing login or a program's bare name excuses nothing: a compromised service has the
# first two already, and can choose the third.

title: Package managers and provisioning tools change the system
logsource: {product: linux}
filter:
  rules:
    - linux_password_hashes_read
    - linux_cloud_credentials_fetched
    - linux_password_removed
    - linux_administrator_made
    - linux_kernel_module_inserted
    - linux_setuid_set
    - linux_capability_granted
    - linux_security_service_stopped
    - linux_auditing_disabled
    - linux_confinement_disabled
    - linux_firewall_disabled
    - linux_file_times_forged
    - linux_piped_download
    - linux_ssh_keys_written
    - linux_sudoers_written
    - linux_accounts_written
    - linux_pam_written
    - linux_cron_file_written
    - linux_startup_written
    - linux_shell_profile_poisoned
    - linux_system_program_replaced
  root:
    User: root
  package_manager:
    Ancestry:
      - /usr/bin/dpkg
      - /usr/sbin/dpkg-reconfigure
      - /usr/bin/apt
      - /usr/bin/apt-get
      - /usr/bin/unattended-upgrade
      - /usr/bin/rpm
      - /usr/bin/dnf
      - /usr/bin/dnf-3
      - /usr/bin/dnf5
      - /usr/bin/dnf-automatic
      - /usr/bin/microdnf
      - /usr/bin/yum
      - /bin/dnf
      - /bin/yum
      - /usr/bin/zypper
      - /usr/bin/pacman
      - /sbin/apk
      - /usr/libexec/packagekitd
      - /usr/lib/snapd/snapd
      - /usr/libexec/snapd/snapd
      - /snap/snapd/*/usr/lib/snapd/snapd
  # Packages change these files only through useradd and its kin.
  login_file:
    TargetFilename|endswith: [/authorized_keys, /authorized_keys2, /etc/passwd, /etc/shadow]
  provisioning:
    Ancestry:
      - /usr/bin/cloud-init
      - /usr/sbin/waagent
      - /usr/bin/google_guest_agent
      - /usr/bin/google_metadata_script_runner
      - /usr/bin/puppet
      - /opt/puppetlabs/puppet/bin/ruby
      - /opt/chef/embedded/bin/ruby
      - /opt/cinc/embedded/bin/ruby
      - /usr/bin/salt-minion
      - /usr/bin/salt-call
      - /opt/saltstack/salt/bin/python*
      - /var/cfengine/bin/cf-agent
      - /usr/sbin/cf-agent
  condition: root and ((package_manager and not login_file) or provisioning)
---
title: Ansible writes system files, and programs write drafts of them
logsource: {product: linux, category: file_write}
filter:
  rules:
    - linux_preload_written
    - linux_ssh_keys_written
    - linux_sudoers_written
    - linux_accounts_written
    - linux_pam_written
    - linux_cron_file_written
    - linux_startup_written
    - linux_shell_profile_poisoned
    - linux_system_program_replaced
  ansible:
    - SourceFilename|contains: [/.ansible_tmp, /ansible-tmp-]
    - {Program: python, CommandLine|contains: /AnsiballZ_}
  # The file gets its real name later, or never.
  draft:
    - TargetFilename|endswith: [.dpkg-new, .dpkg-tmp, .dpkg-dist, .dpkg-old, .rpmnew, .rpmsave, .swp, .swx, .tmp, '~', /4913]
    - {Program: sed, TargetFilename|re: '/sed\w{6}$'}
    - TargetFilename|contains: /.ansible_tmp
    - {Program: [python, rpm], TargetFilename|re: ';[\da-f]{8}$'}
  condition: ansible or draft
