<!--
  Product: Linux kernel, AppArmor
  Send: the journal or syslog
  Detects: unsigned modules, promiscuous mode, lack of memory, failing disks, denied operations
-->
<!-- The same names are in the file of auditd. -->
<var name="GUEST_PORT">^(?:veth|vnet|tap|macvtap\d|macvlan\d|mac[\da-f]{8}$|fw(?:br|ln|pr)\d|vif\d+\.\d|v[eb]-|one-\d|virbr\d+-nic$|vboxnet\d|vmnet\d|lxc(?!br)|cilium_|flannel[.\d-]|(?:cali|eni|azv|gke|docker)[\da-f]{6}|(?:qv[ob]|qr-|qg-|sg-|ha-|fg-)[\da-f]{8}|[\da-f]{15}$|[\da-f]{12}_h$|ovs-|ovn[\d-]|br-(?:int|tun)$|(?:genev|gre|stt)_sys|vxlan|vx-|antrea-)</var>
<var name="GUEST_BRIDGE">^(?:(?:docker|podman|cni|cni-podman|cbr|virbr|lxcbr|lxdbr|incusbr|xapi)\d+|br-[\da-f]{12}|br-ex|docker_gwbridge|kube-bridge|weave|datapath)$</var>

<group name="syslog,linuxkernel,">

  <rule id="5100" level="0" noalert="1">
    <decoded_as>kernel</decoded_as>
    <description>Message of the kernel.</description>
  </rule>

  <rule id="5104" level="8">
    <if_sid>5100</if_sid>
    <match> entered promiscuous mode</match>
    <description>Kernel: $(interface) captures all traffic.</description>
    <info>Means: An interface now takes all traffic, which is usual for bridges, containers, virtual machines and tcpdump.</info>
    <info>Check: See whether such a program started on the host at that time.</info>
    <info>Do: If none did, find the capturing program with 'sudo ss -0p', stop it, and find out who started it.</info>
    <mitre><id>T1040</id></mitre>
    <group>promisc,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <rule id="98080" level="2">
    <if_sid>5104</if_sid>
    <field name="interface" type="pcre2">$GUEST_PORT</field>
    <description>Kernel: the virtual interface $(interface) joined a bridge.</description>
  </rule>

  <!-- Some runtimes do this for their first guest, but so does a capture. -->
  <rule id="98252" level="5">
    <if_sid>5104</if_sid>
    <field name="interface" type="pcre2">$GUEST_BRIDGE</field>
    <description>Kernel: the guests' bridge $(interface) receives all traffic.</description>
    <group>promisc,</group>
  </rule>

  <!-- A bridge's ports are promiscuous, whatever their names. This rule is tried last, so your own
       rules for these messages come first. -->
  <rule id="98253" level="1" accuracy="0">
    <if_sid>1</if_sid>
    <decoded_as>kernel</decoded_as>
    <match>) entered blocking state|VBoxNetFlt: attached to </match>
    <description>Kernel: $(interface) joins a bridge.</description>
  </rule>

  <rule id="98254" level="1" frequency="2" timeframe="5">
    <if_sid>5104</if_sid>
    <if_matched_sid>98253</if_matched_sid>
    <same_field>interface</same_field>
    <same_location />
    <same_field>testudo.host</same_field>
    <description>Kernel: $(interface) receives all traffic as a port of a bridge.</description>
  </rule>

  <rule id="5108" level="12">
    <if_sid>5100</if_sid>
    <match>Out of memory: Kill</match>
    <description>Kernel: no memory left; $(process) was killed.</description>
    <info>Means: The host ran out of memory, and the kernel ended a program to go on.</info>
    <info>Check: See whether that program runs again, and which one uses the memory.</info>
    <info>Do: Restart it, and limit the program that grew, or give the host more memory.</info>
    <group>service_availability,</group>
  </rule>

  <rule id="98081" level="7">
    <if_sid>5108</if_sid>
    <match>Memory cgroup out of memory</match>
    <description>Kernel: $(process) was killed at the memory limit of its cgroup.</description>
    <group>service_availability,</group>
  </rule>

  <rule id="5132" level="11">
    <if_sid>5100</if_sid>
    <match>: module verification failed</match>
    <description>Kernel: the module $(module) has no trusted signature.</description>
    <info>Means: Code that the distribution hasn't signed now runs in the kernel, which may be a driver or a rootkit.</info>
    <info>Check: Look the module up with modinfo, and ask whether somebody installed such a driver.</info>
    <info>Do: If not, disconnect the host and reinstall it, because its own tools can't be trusted any more.</info>
    <mitre><id>T1547.006</id></mitre>
  </rule>

  <rule id="98082" level="5">
    <if_sid>5100</if_sid>
    <match>: loading out-of-tree module</match>
    <description>Kernel: the third-party module $(module) was loaded.</description>
    <mitre><id>T1547.006</id></mitre>
  </rule>

  <rule id="5135" level="7">
    <if_sid>5100</if_sid>
    <match>: Disk failure on </match>
    <description>Kernel: a RAID array lost a disk.</description>
    <group>service_availability,</group>
  </rule>

  <rule id="5139" level="7">
    <if_sid>5100</if_sid>
    <regex type="pcre2">(?:I/O|critical medium) error, dev (?!fd\d|sr\d)</regex>
    <description>Kernel: a disk can't be read or written.</description>
    <group>service_availability,</group>
  </rule>

  <rule id="98083" level="9">
    <if_sid>5100</if_sid>
    <match>-fs error (device |BTRFS error (device |Metadata corruption detected</match>
    <description>Kernel: a file system is damaged.</description>
    <group>service_availability,</group>
  </rule>

  <rule id="98084" level="12">
    <if_sid>5100</if_sid>
    <match>): Remounting filesystem read-only|): forced readonly|Shutting down filesystem</match>
    <description>Kernel: a file system stopped accepting writes after an error.</description>
    <info>Means: A file system has an error and takes no more data, so programs on it will fail.</info>
    <info>Check: Read the kernel's messages before this one, and the disk's state with smartctl.</info>
    <info>Do: Save what you can, replace a failing disk, and repair the file system while it isn't mounted.</info>
    <group>service_availability,</group>
  </rule>

  <rule id="98085" level="12">
    <if_sid>5100</if_sid>
    <match>Kernel panic - not syncing|kernel BUG at |BUG: unable to handle |BUG: kernel NULL pointer</match>
    <description>Kernel: panic or internal error.</description>
    <info>Means: The kernel hit an internal error, through a bug, failing hardware or, rarely, an attack.</info>
    <info>Check: Read the kernel's next messages for the driver and the program that were involved.</info>
    <info>Do: Reboot into an updated kernel, and test the memory if it happens again.</info>
    <group>service_availability,</group>
  </rule>

  <rule id="98086" level="7">
    <if_sid>5100</if_sid>
    <match>BUG: soft lockup|detected hard LOCKUP| blocked for more than </match>
    <description>Kernel: a processor or a task is stuck.</description>
    <group>service_availability,</group>
  </rule>

  <rule id="98087" level="8">
    <if_sid>5100</if_sid>
    <match>[Hardware Error]: </match>
    <description>Kernel: the hardware reports an error.</description>
    <group>service_availability,</group>
  </rule>

  <rule id="98088" level="8">
    <if_sid>5100</if_sid>
    <match>Possible SYN flooding on port</match>
    <description>Kernel: a port gets more new connections than it can accept.</description>
    <mitre><id>T1499.001</id></mitre>
    <group>service_availability,</group>
  </rule>

  <rule id="98089" level="8">
    <if_sid>5100</if_sid>
    <match>nf_conntrack: table full</match>
    <description>Kernel: the connection tracking table is full; packets are dropped.</description>
    <group>service_availability,</group>
  </rule>

  <rule id="98090" level="4">
    <if_sid>5100</if_sid>
    <match>USB Mass Storage device detected</match>
    <description>Kernel: a USB storage device was attached.</description>
    <group>nist_800_53_MP.7,</group>
  </rule>

  <rule id="98091" level="5">
    <if_sid>5100</if_sid>
    <regex type="pcre2">nfs: server \S+ not responding</regex>
    <description>Kernel: an NFS server doesn't answer.</description>
    <group>service_availability,</group>
  </rule>

</group>

<group name="local,syslog,apparmor,">

  <rule id="52000" level="0">
    <if_sid>5100</if_sid>
    <match> apparmor="</match>
    <description>Message of AppArmor.</description>
  </rule>

  <rule id="52001" level="0">
    <if_sid>52000</if_sid>
    <status>^STATUS$|^ALLOWED$</status>
    <description>AppArmor: a profile was loaded, or only complains.</description>
  </rule>

  <rule id="98092" level="7">
    <if_sid>52001</if_sid>
    <extra_data>^profile_remove$</extra_data>
    <description>AppArmor: the profile $(name) was unloaded.</description>
    <mitre><id>T1562.001</id></mitre>
  </rule>

  <rule id="98255" level="2">
    <if_sid>98092</if_sid>
    <field name="name" type="pcre2">^:?(?:libvirt-[\da-f]{8}-|lxc-.+_\x3c|(?:lxd|incus)(?:_\w+)?-|multipass\.)</field>
    <description>AppArmor: the profile $(name) of a stopped guest was unloaded.</description>
  </rule>

  <rule id="52002" level="3">
    <if_sid>52000</if_sid>
    <status>^DENIED$</status>
    <description>AppArmor: $(profile) was denied the operation $(extra_data).</description>
    <group>nist_800_53_AC.3,</group>
  </rule>

  <rule id="52003" level="5">
    <if_sid>52002</if_sid>
    <extra_data>^exec$</extra_data>
    <description>AppArmor: $(profile) may not run $(name).</description>
    <group>nist_800_53_AC.3,</group>
  </rule>

  <rule id="52004" level="4">
    <if_sid>52002</if_sid>
    <extra_data>^mknod$</extra_data>
    <description>AppArmor: $(profile) may not create $(name).</description>
    <group>nist_800_53_AC.3,</group>
  </rule>

</group>
