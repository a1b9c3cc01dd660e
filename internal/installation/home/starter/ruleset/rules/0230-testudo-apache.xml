<!--
  Product: Apache HTTP Server
  Send: the error log of 2.2 or 2.4, and the access log (common or combined, also with a
    virtual host)
  Detects: failed logins, scans, web attacks, crashes, ModSecurity's blocks
  Basis: the real program
-->
<!--
  The error log of Apache. The field "id" is the number of the message; 2.2 has no
  numbers. HEAD is the row of brackets at the start of a line.
-->
<var name="HEAD">^\[[^\]]+\](?: \[[^\]]+\](?::\d+\])?| \S+\.c\(\d+\):)*</var>

<group name="apache,web,">
  <rule id="30100" level="0">
    <decoded_as>apache-errorlog</decoded_as>
    <description>Apache: message.</description>
    <group>catch_all,</group>
  </rule>

  <rule id="30301" level="0">
    <if_sid>30100</if_sid>
    <regex type="pcre2">^(?:\[[^\]]+\] )?\[(?:[\w-]*:)?error\]</regex>
    <description>Apache: error.</description>
    <group>catch_all,</group>
  </rule>

  <rule id="30302" level="0">
    <if_sid>30100</if_sid>
    <regex type="pcre2">^(?:\[[^\]]+\] )?\[(?:[\w-]*:)?warn\]</regex>
    <description>Apache: warning.</description>
    <group>catch_all,</group>
  </rule>

  <rule id="30303" level="0">
    <if_sid>30100</if_sid>
    <regex type="pcre2">^(?:\[[^\]]+\] )?\[(?:[\w-]*:)?notice\]</regex>
    <description>Apache: notice.</description>
    <group>catch_all,</group>
  </rule>

  <rule id="98440" level="5">
    <if_sid>30100</if_sid>
    <regex type="pcre2">^(?:\[[^\]]+\] )?\[(?:[\w-]*:)?(?:crit|alert|emerg)\]</regex>
    <description>Apache: critical error.</description>
    <group>system_error,</group>
  </rule>

  <rule id="30304" level="12">
    <if_sid>30303</if_sid>
    <regex type="pcre2">$HEAD (?:AH0005[12]: |child pid \d+ exit signal )</regex>
    <description>Apache: a child process crashed.</description>
    <info>Means: An Apache process crashed, through a bug in a module such as PHP or through an attack.</info>
    <info>Check: See whether it happens again, and whether odd requests come just before in the access log.</info>
    <info>Do: Upgrade Apache and its modules, and block the address if one client's requests cause the crashes.</info>
    <group>service_availability,</group>
  </rule>

  <rule id="30305" level="5">
    <if_sid>30301</if_sid>
    <regex type="pcre2">$HEAD (?:AH01630: |AH01797: |client denied by server configuration)</regex>
    <description>Apache: the configuration forbids a request of $(srcip).</description>
    <group>access_denied,pci_dss_10.2.4,nist_800_53_AC.3,tsc_CC6.1,</group>
  </rule>

  <!-- The password was right, so this is no guess. -->
  <rule id="97229" level="5">
    <if_sid>30301</if_sid>
    <regex type="pcre2">$HEAD AH01631: </regex>
    <description>Apache: $(dstuser) isn't allowed to log in here.</description>
    <group>authentication_failed,authentication_echo,access_denied,</group>
  </rule>

  <rule id="30306" level="5">
    <if_sid>30301</if_sid>
    <regex type="pcre2">$HEAD (?:AH01276: |Directory index forbidden)</regex>
    <description>Apache: $(srcip) may not list a directory.</description>
    <group>access_denied,pci_dss_10.2.4,nist_800_53_AC.3,tsc_CC6.1,</group>
  </rule>

  <rule id="30308" level="5">
    <if_sid>30301</if_sid>
    <regex type="pcre2">$HEAD (?:AH01617: |AH0179[124]: |AH01807: |PAM: user '[^:]*' - not authenticated</regex>
    <regex type="pcre2">|user [^:]*: (?:authentication failure|password mismatch)|Digest: user .*: password mismatch)</regex>
    <description>Apache: wrong password from $(srcip).</description>
    <mitre>
      <id>T1110.001</id>
    </mitre>
    <group>authentication_failed,pci_dss_10.2.4,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.7,tsc_CC6.1,</group>
  </rule>

  <rule id="98441" level="10" frequency="8" timeframe="240">
    <if_matched_sid>30308</if_matched_sid>
    <same_srcip />
    <description>Apache: $(srcip) guesses passwords.</description>
    <info>Means: One address has sent many wrong passwords for a protected part of the website.</info>
    <info>Check: Look in the access log for requests of this address that have a user name and got status 200.</info>
    <info>Do: Change the password of any account that it got into, block the address, and give every account a long password.</info>
    <mitre>
      <id>T1110</id>
    </mitre>
    <group>authentication_failures,pci_dss_10.2.4,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.7,tsc_CC6.1,</group>
  </rule>

  <rule id="30309" level="5">
    <if_sid>30301</if_sid>
    <regex type="pcre2">$HEAD (?:AH01618: |AH01790: |AH01808: |user [^:]* not found|Digest: user `.*' not found)</regex>
    <description>Apache: login with an unknown user name from $(srcip).</description>
    <mitre>
      <id>T1110.001</id>
    </mitre>
    <group>authentication_failed,invalid_login,pci_dss_10.2.4,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.7,tsc_CC6.1,</group>
  </rule>

  <rule id="30310" level="10" frequency="12" timeframe="160">
    <if_matched_sid>30309</if_matched_sid>
    <same_srcip />
    <description>Apache: $(srcip) guesses user names.</description>
    <info>Means: One address tries many user names that don't exist on a protected part of the website.</info>
    <info>Check: Look in the access log for requests of this address that have a user name and got status 200.</info>
    <info>Do: Change the password of any account that it got into, block the address, and remove accounts that nobody needs.</info>
    <mitre>
      <id>T1110</id>
    </mitre>
    <group>authentication_failures,pci_dss_10.2.4,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.7,tsc_CC6.1,</group>
  </rule>

  <!-- mod_auth_basic reports the same attempt. -->
  <rule id="97220" level="5">
    <if_sid>30100, 30302</if_sid>
    <regex type="pcre2">$HEAD (?:(?:AH01695: )?auth_ldap authenticate: user .* authentication failed;|PAM authentication failed for user )</regex>
    <description>Apache: LDAP or PAM rejected the login of $(dstuser).</description>
    <mitre>
      <id>T1110.001</id>
    </mitre>
    <group>authentication_failed,authentication_echo,pci_dss_10.2.4,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.7,tsc_CC6.1,</group>
  </rule>

  <rule id="97221" level="4">
    <if_sid>30301</if_sid>
    <regex type="pcre2">$HEAD (?:AH\d+: )?(?:Digest: )?(?:client used wrong authentication scheme</regex>
    <regex type="pcre2">|realm mismatch|uri mismatch|unknown algorithm|invalid nonce)</regex>
    <description>Apache: a client's credentials are malformed or out of date.</description>
    <group>invalid_request,</group>
  </rule>

  <!--
    If both logs are read, only the error log counts. These two rules raise no alert;
    their level is above 10, so that they also see the failures which 98441 and 30310 have
    counted.
  -->
  <rule id="97222" level="11" frequency="2" timeframe="3600" noalert="1">
    <if_sid>97203</if_sid>
    <if_matched_sid>30308</if_matched_sid>
    <same_srcip />
    <description>Apache: the error log has wrong passwords of this client.</description>
  </rule>

  <rule id="97223" level="11" frequency="2" timeframe="3600" noalert="1">
    <if_sid>97203</if_sid>
    <if_matched_sid>30309</if_matched_sid>
    <same_srcip />
    <description>Apache: the error log has unknown users of this client.</description>
  </rule>

  <rule id="97224" level="5">
    <if_sid>97222, 97223</if_sid>
    <description>Apache: the access log repeats a failed login of $(dstuser).</description>
    <mitre>
      <id>T1110.001</id>
    </mitre>
    <group>authentication_failed,authentication_echo,pci_dss_10.2.4,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.7,tsc_CC6.1,</group>
  </rule>

  <rule id="30315" level="5">
    <if_sid>30301</if_sid>
    <regex type="pcre2">$HEAD (?:AH00126: |AH10244: |Invalid URI in request)</regex>
    <description>Apache: malformed URL from $(srcip).</description>
    <group>invalid_request,</group>
  </rule>

  <rule id="30316" level="10" frequency="10" timeframe="120">
    <if_matched_sid>30315</if_matched_sid>
    <same_srcip />
    <description>Apache: many malformed URLs from $(srcip).</description>
    <info>Means: One address keeps sending invalid URLs, as when it tries to reach files outside the website.</info>
    <info>Check: Look in the access log for requests of this address that got status 200.</info>
    <info>Do: If the address isn't your own scanner, block it, and keep Apache up to date.</info>
    <group>invalid_request,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <rule id="30317" level="10">
    <if_sid>30301</if_sid>
    <regex type="pcre2">$HEAD (?:\(\d+\)File ?name too long|AH00565)</regex>
    <description>Apache: a file name that $(srcip) requested is too long.</description>
    <info>Means: A request named a file that is too long for the system, through a faulty link or as a probe for flaws.</info>
    <info>Check: See whether the name comes from a link on your own site, or is filler text and code.</info>
    <info>Do: Have the faulty link mended, or else block the address if it keeps trying.</info>
    <group>invalid_request,</group>
  </rule>

  <rule id="98442" level="8">
    <if_sid>30301</if_sid>
    <id>^AH00161$|^AH00286$|^AH00484$</id>
    <description>Apache: all workers are busy.</description>
    <group>service_availability,</group>
  </rule>

  <rule id="98443" level="4">
    <if_sid>30301</if_sid>
    <id>^AH01114$|^AH01079$|^AH01102$</id>
    <description>Apache: a backend doesn't answer.</description>
    <group>service_availability,</group>
  </rule>

  <rule id="30401" level="0">
    <if_sid>30301</if_sid>
    <regex type="pcre2">$HEAD ModSecurity: Warning</regex>
    <description>Apache: a ModSecurity rule matched without blocking.</description>
    <group>modsecurity,</group>
  </rule>

  <rule id="30402" level="0">
    <if_sid>30301</if_sid>
    <regex type="pcre2">$HEAD ModSecurity: Access denied</regex>
    <description>Apache: ModSecurity intervened.</description>
    <group>modsecurity,</group>
  </rule>

  <rule id="30403" level="0">
    <if_sid>30301</if_sid>
    <regex type="pcre2">$HEAD ModSecurity: Audit log</regex>
    <description>Apache: ModSecurity reports about its audit log.</description>
    <group>modsecurity,</group>
  </rule>

  <rule id="30411" level="7">
    <if_sid>30402</if_sid>
    <match>Access denied with </match>
    <description>Apache: ModSecurity blocked a request of $(srcip).</description>
    <group>modsecurity,pci_dss_6.6,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <rule id="98444" level="10" frequency="10" timeframe="120">
    <if_matched_sid>30411</if_matched_sid>
    <same_srcip />
    <description>Apache: ModSecurity blocked many requests of $(srcip).</description>
    <info>Means: The web application firewall has blocked many requests from one address as attacks.</info>
    <info>Check: See whether the address is one of your users, whose ordinary work is blocked by mistake.</info>
    <info>Do: If so, add an exception to ModSecurity; otherwise block the address.</info>
    <group>modsecurity,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <rule id="97225" level="7">
    <if_sid>30301, 30302, 98440</if_sid>
    <regex type="pcre2">$HEAD \(28\)No space left on device</regex>
    <description>Apache: the disk is full.</description>
    <group>low_diskspace,</group>
  </rule>

  <rule id="98265" level="0" accuracy="0" noalert="1">
    <if_sid>30100, 30301, 30302, 30303</if_sid>
    <id type="pcre2">^AH0(?:0094|0128|0163|0169|017[01]|0292|0489|049[1-3]|0558|1071|1232|1264|1909|2282|2811)$</id>
    <description>Apache: start, stop, missing file or output of a script.</description>
    <group>routine,</group>
  </rule>
</group>
