<!--
  Product: systemd
  Send: the journal or syslog
  Detects: services that fail or hang, stopped security services, a changed clock, boot and
    shutdown
-->
<group name="local,systemd,">

  <rule id="40700" level="0" noalert="1">
    <decoded_as>systemd</decoded_as>
    <description>Message of systemd.</description>
  </rule>

  <rule id="40703" level="5">
    <if_sid>40700</if_sid>
    <match>: Failed with result |entered failed state</match>
    <description>systemd: $(unit) failed.</description>
    <group>service_availability,</group>
  </rule>

  <rule id="40704" level="5">
    <if_sid>40700</if_sid>
    <regex type="pcre2">process exited, code=exited,? status=[1-9]</regex>
    <description>systemd: the process of $(unit) exited with an error.</description>
  </rule>

  <rule id="98050" level="6">
    <if_sid>40700</if_sid>
    <regex type="pcre2">process exited, code=(?:dumped|killed, status=\d+/(?:SEGV|ABRT|BUS|ILL))</regex>
    <description>systemd: $(unit) crashed.</description>
    <group>service_availability,</group>
  </rule>

  <rule id="98051" level="8">
    <if_sid>40700</if_sid>
    <match>: Start request repeated too quickly</match>
    <description>systemd: $(unit) failed too often and stays down.</description>
    <info>Means: A service fails again and again, so whatever it provides is missing.</info>
    <info>Check: Read why with 'journalctl -u UNIT' on the host.</info>
    <info>Do: Correct the cause and restart the service, or disable it if the host doesn't need it.</info>
    <group>service_availability,</group>
  </rule>

  <rule id="98052" level="8" frequency="5" timeframe="600">
    <if_matched_sid>40703</if_matched_sid>
    <same_field>unit</same_field>
    <same_field>testudo.host</same_field>
    <description>systemd: $(unit) keeps failing.</description>
    <info>Means: A service fails again and again, so whatever it provides is missing.</info>
    <info>Check: Read why with 'journalctl -u UNIT' on the host.</info>
    <info>Do: Correct the cause and restart the service, or disable it if the host doesn't need it.</info>
    <group>service_availability,</group>
  </rule>

  <rule id="98053" level="7">
    <if_sid>40700</if_sid>
    <match>: Watchdog timeout</match>
    <description>systemd: $(unit) hangs.</description>
    <group>service_availability,</group>
  </rule>

  <rule id="98054" level="7">
    <if_sid>40700</if_sid>
    <regex type="pcre2">^(?:auditd|firewalld|ufw|nftables|apparmor|fail2ban)\.service: (?:Deactivated successfully|Succeeded)</regex>
    <description>systemd: the security service $(unit) stopped.</description>
    <mitre><id>T1562.001</id></mitre>
  </rule>

  <rule id="40705" level="5">
    <if_sid>40700</if_sid>
    <match>^Time has been changed</match>
    <description>systemd: the clock was set.</description>
    <group>time_changed,pci_dss_10.4.2,nist_800_53_AU.8,</group>
  </rule>

  <rule id="98055" level="3">
    <if_sid>40700</if_sid>
    <regex type="pcre2">^Startup finished in .+ \(kernel\)</regex>
    <description>systemd: the system has booted.</description>
  </rule>

  <rule id="98056" level="4">
    <if_sid>40700</if_sid>
    <match>^System is rebooting|^System is powering down|^System is halting</match>
    <description>systemd: the system goes down.</description>
    <mitre><id>T1529</id></mitre>
    <group>system_shutdown,</group>
  </rule>

  <rule id="97018" level="5" frequency="2" timeframe="180">
    <if_sid>98054</if_sid>
    <if_matched_group>system_shutdown</if_matched_group>
    <same_location/>
    <same_field>testudo.host</same_field>
    <description>systemd: the security service $(unit) stopped for a shutdown.</description>
  </rule>

  <rule id="98057" level="10">
    <if_sid>40700</if_sid>
    <match>^Reached target emergency|^Reached target rescue</match>
    <description>systemd: the system is in emergency or rescue mode.</description>
    <info>Means: The host hasn't started normally, and its console may offer a shell of root.</info>
    <info>Check: Find out whether an administrator chose this mode, and read journalctl -xb for a failed disk or mount.</info>
    <info>Do: Repair the cause and reboot; if somebody unknown was at the console, change the password of root.</info>
    <group>service_availability,</group>
  </rule>

</group>
