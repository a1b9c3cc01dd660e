<!--
  Product: auditd, SELinux
  Send: `audit.log` with the log format `audit`; [collect it](../detect.md#collect-the-events)
  Detects: [an intruder's steps](../detect.md#what-the-shipped-rules-detect), with the Sigma files 0630 to 0649; watched files and commands, stopped auditing, crashes, denials and changes of SELinux
-->
<!-- The same names are in the file of the kernel. -->
<var name="GUEST_PORT">^(?:veth|vnet|tap|macvtap\d|macvlan\d|mac[\da-f]{8}$|fw(?:br|ln|pr)\d|vif\d+\.\d|v[eb]-|one-\d|virbr\d+-nic$|vboxnet\d|vmnet\d|lxc(?!br)|cilium_|flannel[.\d-]|(?:cali|eni|azv|gke|docker)[\da-f]{6}|(?:qv[ob]|qr-|qg-|sg-|ha-|fg-)[\da-f]{8}|[\da-f]{15}$|[\da-f]{12}_h$|ovs-|ovn[\d-]|br-(?:int|tun)$|(?:genev|gre|stt)_sys|vxlan|vx-|antrea-)</var>
<var name="GUEST_BRIDGE">^(?:(?:docker|podman|cni|cni-podman|cbr|virbr|lxcbr|lxdbr|incusbr|xapi)\d+|br-[\da-f]{12}|br-ex|docker_gwbridge|kube-bridge|weave|datapath)$</var>

<group name="audit,">

  <rule id="80700" level="0">
    <decoded_as>auditd</decoded_as>
    <description>Audit event.</description>
    <group>catch_all,</group>
  </rule>

  <rule id="80701" level="1">
    <if_sid>80700</if_sid>
    <field name="audit.type">^DAEMON_START$|^DAEMON_RESUME$</field>
    <description>Audit: auditd started.</description>
  </rule>

  <rule id="80702" level="10">
    <if_sid>80700</if_sid>
    <field name="audit.type">^DAEMON_START$|^DAEMON_RESUME$</field>
    <field name="audit.res">^failed$</field>
    <description>Audit: auditd failed to start.</description>
    <info>Means: The host doesn't record which programs run, because auditd can't start.</info>
    <info>Check: Read journalctl -u auditd, and see whether the disk is full.</info>
    <info>Do: Correct the cause, and start auditd.</info>
    <group>audit_daemon,service_availability,nist_800_53_AU.5,</group>
  </rule>

  <rule id="80703" level="10">
    <if_sid>80700</if_sid>
    <field name="audit.type">^DAEMON_END$</field>
    <description>Audit: auditd stopped.</description>
    <info>Means: The host no longer records which programs run.</info>
    <info>Check: See whether an update or an administrator stopped auditd, and whether it runs again.</info>
    <info>Do: If nobody did, start it, and treat the host as broken into.</info>
    <mitre><id>T1562.001</id></mitre>
    <group>audit_daemon,service_availability,pci_dss_10.2.6,hipaa_164.312.b,</group>
  </rule>

  <rule id="97016" level="2">
    <if_sid>80700</if_sid>
    <field name="audit.type">^SYSTEM_SHUTDOWN$</field>
    <description>Audit: the system goes down.</description>
    <group>audit_shutdown,</group>
  </rule>

  <rule id="97017" level="5" frequency="2" timeframe="180">
    <if_sid>80703</if_sid>
    <if_matched_group>audit_shutdown|system_shutdown</if_matched_group>
    <same_location/>
    <same_field>testudo.host</same_field>
    <field name="audit.pid">^1$</field>
    <description>Audit: auditd stopped for a shutdown.</description>
    <group>audit_daemon,pci_dss_10.2.6,hipaa_164.312.b,</group>
  </rule>

  <!-- Updates restart auditd. A command that only stops it raises a Sigma rule's alert too. -->
  <rule id="97920" level="1">
    <if_sid>80700</if_sid>
    <field name="audit.command">^systemctl$</field>
    <regex type="pcre2"> a\d="(?:try-)?restart"(?: a\d+="[^" ]+")*? a\d+="auditd(?:\.service)?"</regex>
    <description>Audit: a command restarts auditd.</description>
  </rule>

  <rule id="97921" level="5" frequency="2" timeframe="30">
    <if_sid>80703</if_sid>
    <if_matched_sid>97920</if_matched_sid>
    <same_location/>
    <same_field>testudo.host</same_field>
    <field name="audit.pid">^1$</field>
    <description>Audit: auditd stopped for a restart.</description>
    <group>audit_daemon,pci_dss_10.2.6,hipaa_164.312.b,</group>
  </rule>

  <rule id="97922" level="5" frequency="2" timeframe="30">
    <if_sid>98054</if_sid>
    <if_matched_sid>97920</if_matched_sid>
    <same_field>testudo.host</same_field>
    <field name="unit">^auditd.service$</field>
    <description>systemd: auditd stopped for a restart.</description>
  </rule>

  <rule id="80704" level="10">
    <if_sid>80700</if_sid>
    <field name="audit.type">^DAEMON_ABORT$</field>
    <description>Audit: auditd gave up after an error.</description>
    <info>Means: The host no longer records which programs run, because auditd met an error.</info>
    <info>Check: Read journalctl -u auditd, and see whether the disk of /var/log/audit is full.</info>
    <info>Do: Correct the cause, and start auditd.</info>
    <group>audit_daemon,service_availability,nist_800_53_AU.5,</group>
  </rule>

  <rule id="80705" level="3">
    <if_sid>80700</if_sid>
    <field name="audit.type">^CONFIG_CHANGE$|^DAEMON_CONFIG$</field>
    <description>Audit: rules or settings changed.</description>
    <group>audit_configuration,</group>
  </rule>

  <rule id="98110" level="12">
    <if_sid>80705</if_sid>
    <match> audit_enabled=0 old=1 </match>
    <field name="audit.res">^1$</field>
    <description>Audit: auditing was switched off.</description>
    <info>Means: Somebody with the rights of root told the kernel to stop recording.</info>
    <info>Check: Ask the administrators whether they ran auditctl -e 0.</info>
    <info>Do: If not, turn it on with auditctl -e 1, and treat the host as broken into.</info>
    <mitre><id>T1562.001</id></mitre>
    <group>audit_configuration,pci_dss_10.2.6,hipaa_164.312.b,</group>
  </rule>

  <rule id="80710" level="10">
    <if_sid>80700</if_sid>
    <field name="audit.prom">^256$</field>
    <field name="audit.dev" negate="yes" type="pcre2">$GUEST_PORT</field>
    <description>Audit: $(audit.dev) captures all traffic.</description>
    <info>Means: A program reads all traffic on this network interface, including passwords that aren't encrypted.</info>
    <info>Check: Find out whether an administrator ran tcpdump, or set up a bridge or a sensor.</info>
    <info>Do: If not, find the program with ss -0p, end it, and treat the host as broken into.</info>
    <mitre><id>T1040</id></mitre>
    <group>audit_anom,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <rule id="98256" level="5">
    <if_sid>80710</if_sid>
    <field name="audit.dev" type="pcre2">$GUEST_BRIDGE</field>
    <description>Audit: the guests' bridge $(audit.dev) receives all traffic.</description>
    <group>audit_anom,</group>
  </rule>

  <!-- Only root can put a program into these directories. -->
  <rule id="98257" level="3">
    <if_sid>80710</if_sid>
    <field name="audit.exe" type="pcre2">^/(?:(?:opt|usr/lib(?:exec)?)/cni/|(?:usr|opt|snap)/\S*/(?:libvirtd|virt(?:qemu|network|lxc|xen)d|dockerd|netavark|lxd|incusd|lxc-start|ovs-vswitchd|VirtualBox(?:VM)?|VBoxHeadless|vmware-vmx)\z)</field>
    <description>Audit: $(audit.exe) connected $(audit.dev) to its guests.</description>
  </rule>

  <rule id="80711" level="10">
    <if_sid>80700</if_sid>
    <field name="audit.type">^ANOM_ABEND$</field>
    <description>Audit: $(audit.exe) crashed.</description>
    <info>Means: A program crashed, mostly through a bug, but sometimes through an attempt to take it over.</info>
    <info>Check: See whether it crashes repeatedly, and whether it can be reached from the network.</info>
    <info>Do: Update the program, and if requests from one address cause the crashes, block that address.</info>
    <group>audit_anom,</group>
  </rule>

  <rule id="97015" level="2">
    <if_sid>80700</if_sid>
    <field name="audit.type">^USER_LOGIN$</field>
    <field name="audit.res">^success$</field>
    <description>Audit: a user logged in through $(audit.exe).</description>
    <mitre><id>T1078</id></mitre>
    <group>authentication_success,authentication_echo,pci_dss_10.2.5,nist_800_53_AU.2,hipaa_164.312.b,tsc_CC6.1,</group>
  </rule>

  <rule id="80723" level="5">
    <if_sid>80700</if_sid>
    <field name="audit.type">^ANOM_LOGIN_FAILURES$</field>
    <description>Audit: an account had too many failed logins.</description>
    <group>audit_anom,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="80724" level="5">
    <if_sid>80700</if_sid>
    <field name="audit.type">^ANOM_LOGIN_LOCATION$</field>
    <description>Audit: $(audit.acct) may not log in from this place.</description>
    <group>audit_anom,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="80725" level="4">
    <if_sid>80700</if_sid>
    <field name="audit.type">^ANOM_LOGIN_SESSIONS$</field>
    <description>Audit: $(audit.acct) has too many sessions.</description>
    <group>audit_anom,nist_800_53_AC.10,</group>
  </rule>

  <rule id="80726" level="5">
    <if_sid>80700</if_sid>
    <field name="audit.type">^ANOM_LOGIN_TIME$</field>
    <description>Audit: $(audit.acct) may not log in at this time.</description>
    <group>audit_anom,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="80730" level="3">
    <if_sid>80700</if_sid>
    <field name="audit.type">^AVC$</field>
    <match>avc:  denied </match>
    <description>SELinux: the policy forbids an access of $(audit.command).</description>
    <group>audit_selinux,nist_800_53_AC.3,</group>
  </rule>

  <rule id="80731" level="10">
    <if_sid>80700</if_sid>
    <field name="audit.type">^MAC_STATUS$</field>
    <description>SELinux: enforcing changed from $(audit.old_enforcing) to $(audit.enforcing).</description>
    <info>Means: SELinux, which limits what a hijacked program can do, was turned off or on.</info>
    <info>Check: Run getenforce, and ask the administrators whether they changed it.</info>
    <info>Do: Turn it on with setenforce 1, and if nobody knows about it, treat the host as broken into.</info>
    <mitre><id>T1562.001</id></mitre>
    <group>audit_selinux,</group>
  </rule>

  <rule id="80732" level="10">
    <if_sid>80700</if_sid>
    <field name="audit.type">SELINUX_ERR$</field>
    <description>SELinux: internal error in $(audit.op).</description>
    <info>Means: SELinux met a situation that its policy doesn't provide for.</info>
    <info>Check: Run ausearch -m SELINUX_ERR to see which program caused it.</info>
    <info>Do: Update the policy's package, and restore that program's labels with restorecon.</info>
    <group>audit_selinux,</group>
  </rule>

  <rule id="98258" level="3">
    <if_sid>80732</if_sid>
    <regex type="pcre2">op=security_bounded_transition .* newcontext=\w+:\w+:(?:container|svirt_lxc_net)_t:</regex>
    <description>SELinux: a container that may gain no privileges has started.</description>
    <group>audit_selinux,</group>
  </rule>

  <rule id="98111" level="5">
    <if_sid>80700</if_sid>
    <field name="audit.type">^MAC_CONFIG_CHANGE$</field>
    <description>SELinux: a boolean of the policy changed.</description>
    <group>audit_selinux,config_changed,</group>
  </rule>

  <!-- While auditd runs, AppArmor's messages go to the audit log instead of the
       kernel log. -->
  <rule id="98112" level="3">
    <if_sid>80700</if_sid>
    <match> apparmor="DENIED" </match>
    <description>AppArmor: denied an operation of $(audit.command).</description>
    <group>apparmor,nist_800_53_AC.3,</group>
  </rule>

  <!-- The key of an audit rule says what it watches, as in "auditctl -w /etc/hosts
       -p w -k audit-wazuh-w". -->
  <rule id="80780" level="3">
    <if_sid>80700</if_sid>
    <field name="audit.key">^audit-wazuh-w$</field>
    <description>Audit: write access by $(audit.exe).</description>
    <group>audit_watch_write,</group>
  </rule>

  <rule id="80781" level="3">
    <if_sid>80780</if_sid>
    <field name="audit.file.name">\S</field>
    <description>Audit: write access to $(audit.file.name).</description>
    <group>audit_watch_write,</group>
  </rule>

  <rule id="80782" level="3">
    <if_sid>80780</if_sid>
    <field name="audit.directory.name">\S</field>
    <description>Audit: write access in $(audit.directory.name).</description>
    <group>audit_watch_write,</group>
  </rule>

  <rule id="80790" level="3">
    <if_sid>80781</if_sid>
    <match> nametype=CREATE| objtype=CREATE</match>
    <regex negate="yes"> nametype=DELETE| objtype=DELETE</regex>
    <description>Audit: $(audit.file.name) was created.</description>
    <group>audit_watch_create,audit_watch_write,</group>
  </rule>

  <rule id="80791" level="3">
    <if_sid>80781</if_sid>
    <match> nametype=DELETE| objtype=DELETE</match>
    <field name="audit.success">^yes$</field>
    <description>Audit: $(audit.file.name) was deleted or renamed.</description>
    <group>audit_watch_delete,audit_watch_write,</group>
  </rule>

  <rule id="80783" level="3">
    <if_sid>80700</if_sid>
    <field name="audit.key">^audit-wazuh-r$</field>
    <description>Audit: read access by $(audit.exe).</description>
    <group>audit_watch_read,</group>
  </rule>

  <rule id="80784" level="3">
    <if_sid>80783</if_sid>
    <field name="audit.file.name">\S</field>
    <description>Audit: read access to $(audit.file.name).</description>
    <group>audit_watch_read,</group>
  </rule>

  <rule id="80786" level="3">
    <if_sid>80700</if_sid>
    <field name="audit.key">^audit-wazuh-a$</field>
    <description>Audit: attribute change by $(audit.exe).</description>
    <group>audit_watch_attribute,</group>
  </rule>

  <rule id="80787" level="3">
    <if_sid>80786</if_sid>
    <field name="audit.file.name">\S</field>
    <description>Audit: attribute change of $(audit.file.name).</description>
    <group>audit_watch_attribute,</group>
  </rule>

  <rule id="80789" level="3">
    <if_sid>80700</if_sid>
    <field name="audit.key">^audit-wazuh-x$</field>
    <description>Audit: a watched file was run through $(audit.exe).</description>
    <group>audit_watch_execute,</group>
  </rule>

  <rule id="80792" level="3">
    <if_sid>80700</if_sid>
    <field name="audit.key">^audit-wazuh-c$</field>
    <description>Audit: user $(audit.auid) ran $(audit.exe).</description>
    <group>audit_command,</group>
  </rule>


  <rule id="98263" level="0" accuracy="0" noalert="1">
    <if_sid>80700</if_sid>
    <field name="audit.type" type="pcre2">^(?:SYSCALL|EXECVE|PATH|CWD|PROCTITLE|SOCKADDR|EOE|BPF|NETFILTER_CFG|SERVICE_ST(?:ART|OP)|LOGIN|USER_(?:ACCT|START|END|LOGOUT)|CRED_\w+|CRYPTO_\w+)$</field>
    <description>Auditd: system call, service or session.</description>
    <group>routine,</group>
  </rule>
</group>
