<!--
  Product: netfilter: iptables, nftables, ufw, firewalld
  Send: the kernel's or ulogd's syslog, with a log prefix that contains `drop`, `block`, `reject`,
    `deny` or `denied`; ufw logs enough packets only with `logging high`
  Detects: port scans
-->
<!--
  Product: Fail2ban
  Send: syslog, or `fail2ban.log`
  Detects: bans and their ends
-->
<group name="firewall,">

  <rule id="4100" level="0">
    <category>firewall</category>
    <description>A firewall logged a packet.</description>
  </rule>

  <!-- Packets without ports, such as pings, aren't in the category "firewall". These two rules are
       tried last, so your own rules for such packets come first. -->
  <rule id="98250" level="1" accuracy="0" noalert="1">
    <if_sid>1, 1002</if_sid>
    <decoded_as>kernel</decoded_as>
    <protocol type="osregex">\w</protocol>
    <description>The kernel logged a packet without ports.</description>
  </rule>

  <rule id="98251" level="1" accuracy="0" noalert="1">
    <if_sid>1, 1002</if_sid>
    <decoded_as>netfilter-packet</decoded_as>
    <description>ulogd or dmesg logged a packet without ports.</description>
  </rule>

  <!-- A public address gets such packets all day, so they are counted but not
       written as alerts. -->
  <rule id="4101" level="5">
    <if_sid>4100, 98250, 98251</if_sid>
    <action type="osmatch">drop|block|reject|deny|denied</action>
    <options>no_log</options>
    <description>Firewall: dropped a packet from $(srcip).</description>
    <group>firewall_drop,nist_800_53_SC.7,</group>
  </rule>

  <!-- Without "ignore", one scan would raise thousands of alerts. -->
  <rule id="4151" level="10" frequency="18" timeframe="45" ignore="60">
    <if_matched_sid>4101</if_matched_sid>
    <same_srcip />
    <description>Firewall: $(srcip) scans many ports or hosts.</description>
    <info>Means: The firewall has blocked many connections from one address, as when somebody searches for open ports.</info>
    <info>Check: See whether the address is inside your network; scans from the internet are common.</info>
    <info>Do: If it is inside and isn't your own scanner, find that machine and check it for malware or a wrong setting.</info>
    <mitre><id>T1595.001</id></mitre>
    <group>multiple_drops,distinct_targets,ignore_per_key,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

</group>

<group name="syslog,fail2ban,">

  <rule id="98100" level="5">
    <decoded_as>fail2ban</decoded_as>
    <action>Ban</action>
    <description>Fail2ban: banned $(srcip) in the jail $(jail).</description>
    <group>access_denied,</group>
  </rule>

  <rule id="98101" level="2">
    <decoded_as>fail2ban</decoded_as>
    <action>Unban</action>
    <description>Fail2ban: lifted the ban of $(srcip).</description>
  </rule>


  <!-- It is tried before rule 1002, and keeps no event for itself. -->
  <rule id="98262" level="0" noalert="1">
    <if_sid>1</if_sid>
    <regex type="pcre2">\bINFO +\[[\w.-]+\] (?:Found|Ignore) [\da-f.:]+(?: - | by |\z)</regex>
    <description>Fail2ban: a filter has matched a line.</description>
    <group>routine,</group>
  </rule>
</group>
