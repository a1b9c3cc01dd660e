<!--
  Product: HPE Aruba AOS-S, AOS-CX, controllers, Instant
  Send: syslog with the severity `info`
  Detects: failed and good logins of administrators and wireless users, configuration changes, rogue
    access points, port scans
  Basis: the maker's document for failed logins at AOS-S; memory for the rest
-->
<group name="aruba,">
  <rule id="97865" level="0" noalert="1">
    <if_sid>98800</if_sid>
    <decoded_as>aruba</decoded_as>
    <description>Aruba: message.</description>
    <group>catch_all,</group>
  </rule>

  <rule id="97866" level="5">
    <if_sid>97865</if_sid>
    <field name="message" type="pcre2">^(?:Invalid user name/password|(?:Mgmt )?User Authentication [Ff]ailed|Authentication failed for User |User .* login from \S+ for \w+ session (?:has )?failed(?!.* session))</field>
    <description>Aruba: failed login of $(dstuser) from $(srcip).</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <!-- Another line reports the same attempt. -->
  <rule id="97867" level="5">
    <if_sid>97865</if_sid>
    <field name="message" type="pcre2">^(?:Authentication failed for user |RADIUS reject for station |username=.* Authentication result=Authentication failed)</field>
    <description>Aruba: failed login of $(dstuser).</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,authentication_echo,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="97868" level="3">
    <if_sid>97865</if_sid>
    <field name="message" type="pcre2">^(?:(?:Mgmt )?User Authentication Successful|Authentication [Ss]ucceeded for [Uu]ser |User .* logged in from |USER: ?\S+ has logged in |SME \S+ from )</field>
    <description>Aruba: $(dstuser) logged in from $(srcip).</description>
    <group>authentication_success,pci_dss_10.2.5,nist_800_53_AU.2,hipaa_164.312.b,tsc_CC6.1,</group>
  </rule>

  <rule id="97869" level="4">
    <if_sid>97865</if_sid>
    <field name="message" type="pcre2">^(?:\w+ configuration changed|USER:.* COMMAND:\x3c(?:write mem|configure t|mgmt-user |no ).*successfully)</field>
    <description>Aruba: $(message)</description>
    <group>config_changed,nist_800_53_CM.3,</group>
  </rule>

  <rule id="97870" level="6">
    <if_sid>97865</if_sid>
    <id type="pcre2">^1(?:06|26|27)\d{3}$</id>
    <field name="message" type="pcre2">Rogue AP|[Aa]ttack</field>
    <description>Aruba: $(message)</description>
    <group>ids,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <rule id="97871" level="2">
    <if_sid>97865</if_sid>
    <action type="pcre2">^(?:deny|denied)$</action>
    <description>Aruba: blocked a connection from $(srcip).</description>
    <group>firewall_drop,nist_800_53_SC.7,</group>
  </rule>

  <rule id="97872" level="10" frequency="18" timeframe="45" ignore="240">
    <if_matched_sid>97871</if_matched_sid>
    <same_srcip />
    <description>Aruba: $(srcip) scans many ports or hosts.</description>
    <info>Means: The firewall has blocked many connections from one address, as when somebody searches for open ports.</info>
    <info>Check: See whether the address is inside your network; scans from the internet are common.</info>
    <info>Do: If it is inside and isn't your own scanner, find that machine and check it for malware or a wrong setting.</info>
    <mitre><id>T1595.001</id></mitre>
    <group>multiple_drops,distinct_targets,ignore_per_key,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <rule id="97894" level="0" accuracy="0" noalert="1">
    <if_sid>98800</if_sid>
    <regex type="pcre2">\d{5} ports: +(?:\S+ +)?port \S+ is (?:now o|Blocked by )|Event\|(?:40[34]|10[4-6])\|LOG_</regex>
    <description>Aruba: change of a port or a neighbour.</description>
    <group>routine,</group>
  </rule>

  <rule id="98299" level="0" accuracy="0" noalert="1">
    <if_sid>97865</if_sid>
    <regex type="pcre2">^[^|]*\x3c(?:501(?:09[3-59]|10[0-29]|199)|5220(?:0[56]|26|3[56]|50)|124006)> |\|List \S+ .*permitted </regex>
    <description>Aruba: a wireless client comes or goes, or allowed traffic.</description>
    <group>routine,</group>
  </rule>
</group>
