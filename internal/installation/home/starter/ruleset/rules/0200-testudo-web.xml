<!--
  Access logs of web servers: rules about the status, which is in the field
  "id".
-->
<group name="unclaimed,">
  <!--
    Requests in JSON and those of HAProxy reach 31100 through this rule. Their decoders
    set web.path, the URL without its query. Like 98800, the rule is tried after your own
    rules. Its group keeps if_matched_group from counting the rules below 31100 several
    times.
  -->
  <rule id="97200" level="1" accuracy="0" noalert="1">
    <if_sid>1, 1002, 1007, 1010</if_sid>
    <field name="web.path" type="pcre2">.</field>
    <description>Web: request in another format.</description>
  </rule>
</group>

<group name="web,accesslog,">
  <rule id="31100" level="0">
    <if_sid>97200, 4</if_sid>
    <description>Web: request.</description>
  </rule>

  <!--
    Level 0 is tried first. A rule that must see these requests, too, needs both
    31100 and 31108 as parents.
  -->
  <rule id="31108" level="0">
    <if_sid>31100</if_sid>
    <id>^2|^3</id>
    <compiled_rule>is_simple_http_request</compiled_rule>
    <description>Web: request without a query was answered.</description>
  </rule>

  <rule id="31101" level="5">
    <if_sid>31100</if_sid>
    <id>^4</id>
    <description>Web: request of $(srcip) failed with status $(id).</description>
    <group>attack,</group>
  </rule>

  <rule id="31102" level="0">
    <if_sid>31101</if_sid>
    <id>^404$|^410$</id>
    <url type="pcre2">(?i)^[\w/.@~-]+\.(?:ico|png|jpe?g|gif|svg|webp|avif|css|js|map|woff2?|ttf)(?:\?|$)</url>
    <url type="pcre2">|^/(?:robots\.txt|(?:app-)?ads\.txt|sitemap[\w-]*\.xml|site\.webmanifest)$</url>
    <url type="pcre2">|^/\.well-known/[\w/-]+(?:\.txt|\.json)?$</url>
    <url type="pcre2">|^/v2/[\w./-]+/blobs/sha256:[\da-f]{64}$</url>
    <description>Web: a picture, style sheet or file that browsers ask for is missing.</description>
  </rule>

  <!--
    Main networks of Googlebot and Bingbot. Anybody can send their user agents.
  -->
  <rule id="31140" level="0">
    <if_sid>31101</if_sid>
    <id>^404$|^410$</id>
    <srcip>66.249.64.0/20</srcip>
    <srcip>157.55.39.0/24</srcip>
    <srcip>207.46.13.0/24</srcip>
    <srcip>40.77.167.0/24</srcip>
    <description>Web: a search engine followed a dead link.</description>
  </rule>

  <rule id="31141" level="0">
    <if_sid>31101</if_sid>
    <id>^499$</id>
    <description>Web: the client left before the answer.</description>
  </rule>

  <rule id="98400" level="0">
    <if_sid>31101</if_sid>
    <id>^400$|^408$</id>
    <url type="pcre2">^-?$</url>
    <description>Web: a connection ended without a request.</description>
  </rule>

  <!--
    Clients send a password only after this answer. A refused POST can be a login form, so
    it stays with 31101.
  -->
  <rule id="97201" level="2">
    <if_sid>31101</if_sid>
    <id>^401$|^407$</id>
    <protocol negate="yes">^POST$</protocol>
    <description>Web: the client is asked for a password.</description>
  </rule>

  <rule id="97202" level="2">
    <if_sid>31101</if_sid>
    <id>^401$</id>
    <url type="pcre2">^[^?]*/(?:git-(?:upload|receive)-pack|info/lfs/[\w/]+|blobs/uploads/)$</url>
    <description>Web: Git or a registry client is asked for a password.</description>
  </rule>

  <!-- HAProxy logs no user, so 97234 counts its refused POSTs, too. -->
  <rule id="97204" level="2">
    <if_sid>31101</if_sid>
    <id>^401$|^407$</id>
    <field name="haproxy.frontend" type="pcre2">.</field>
    <description>HAProxy: a POST lacks a valid password.</description>
  </rule>

  <rule id="97203" level="5">
    <if_sid>31101</if_sid>
    <id>^401$|^407$</id>
    <user type="pcre2">.</user>
    <description>Web: the login of $(dstuser) failed.</description>
    <mitre>
      <id>T1110.001</id>
    </mitre>
    <group>authentication_failed,pci_dss_10.2.4,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.7,tsc_CC6.1,</group>
  </rule>

  <!-- Neither a first challenge nor an expired token has both headers. -->
  <rule id="97245" level="5">
    <if_sid>31101</if_sid>
    <id>^401$</id>
    <field name="request.headers.Authorization" type="pcre2">.</field>
    <field name="resp_headers.Www-Authenticate" type="pcre2">(?i)"Basic</field>
    <description>Caddy: a login from $(srcip) failed.</description>
    <mitre>
      <id>T1110.001</id>
    </mitre>
    <group>authentication_failed,pci_dss_10.2.4,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.7,tsc_CC6.1,</group>
  </rule>

  <!-- With Windows authentication a failed login has no user, but the code
       of a wrong password or of a locked, disabled, expired or restricted account. -->
  <rule id="98300" level="5">
    <if_sid>31101</if_sid>
    <id type="pcre2">^401$</id>
    <field name="iis.win32_status" type="pcre2">^(?:132[6-9]|133[01]|1385|1793|190[79]|2148074252|3221225581)$</field>
    <description>IIS: a login from $(srcip) failed.</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <!-- NTLM and Kerberos take several requests, also for a POST. -->
  <rule id="98301" level="2">
    <if_sid>31101</if_sid>
    <id type="pcre2">^401$</id>
    <field name="iis.substatus" type="pcre2">^[123]$</field>
    <description>IIS: the client is asked to authenticate.</description>
  </rule>

  <rule id="98302" level="4">
    <if_sid>97203</if_sid>
    <field name="iis.substatus" type="pcre2">^[23]$</field>
    <field name="iis.win32_status" type="pcre2">^[05]$</field>
    <description>IIS: $(dstuser) may not access $(url).</description>
    <group>access_denied,</group>
  </rule>

  <rule id="31151" level="10" frequency="14" timeframe="90">
    <if_matched_sid>31101</if_matched_sid>
    <same_srcip />
    <description>Web: many failed requests from $(srcip), probably a scan.</description>
    <info>Means: One address has sent many requests that the web server refused or couldn't find, as when it searches for weak spots.</info>
    <info>Check: Read the earlier logs to tell a search for admin pages or files from broken links on your own site.</info>
    <info>Do: Mend the links, or else block the address and look in the access log for its requests that succeeded.</info>
    <mitre>
      <id>T1595.003</id>
    </mitre>
    <group>web_scan,recon,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <rule id="31120" level="5">
    <if_sid>31100</if_sid>
    <id>^5</id>
    <description>Web: the server failed with status $(id).</description>
  </rule>

  <rule id="31121" level="4">
    <if_sid>31120</if_sid>
    <id>^501$</id>
    <description>Web: the server doesn't implement the method $(protocol).</description>
  </rule>

  <rule id="31122" level="5">
    <if_sid>31120</if_sid>
    <id>^500$</id>
    <description>Web: internal error of the server.</description>
    <group>system_error,</group>
  </rule>

  <rule id="31123" level="4">
    <if_sid>31120</if_sid>
    <id>^503$</id>
    <description>Web: the service is unavailable.</description>
  </rule>

  <rule id="31161" level="10" frequency="14" timeframe="120">
    <if_matched_sid>31121</if_matched_sid>
    <same_srcip />
    <description>Web: $(srcip) tries many unknown methods.</description>
    <info>Means: One address keeps using request methods that the web server doesn't know, as scanners do.</info>
    <info>Check: See whether the address is one of your own programs, such as a WebDAV client.</info>
    <info>Do: If not, block the address, and look in the access log for its requests that succeeded.</info>
    <mitre>
      <id>T1595.002</id>
    </mitre>
    <group>web_scan,recon,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <rule id="31162" level="10" frequency="14" timeframe="120">
    <if_matched_sid>31122</if_matched_sid>
    <same_srcip />
    <description>Web: requests of $(srcip) cause many internal errors.</description>
    <info>Means: The requests of one address keep making the web application fail, through a bug or an attack on one.</info>
    <info>Check: Read the application's error log for that time, and see whether the URLs look like ordinary use.</info>
    <info>Do: Have the bug mended, and block the address if its requests are odd.</info>
    <group>system_error,</group>
  </rule>

  <!-- Every visitor and health check causes this during a restart. -->
  <rule id="31163" level="6" frequency="14" timeframe="120">
    <if_matched_sid>31123</if_matched_sid>
    <same_srcip />
    <description>Web: many requests of $(srcip) find the service unavailable.</description>
    <group>web_scan,recon,</group>
  </rule>
</group>
