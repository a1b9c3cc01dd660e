<!--
  Attacks in access logs. URLs are logged as the client sent them, so the
  patterns allow for percent-encoding. They ask for syntax, not for single
  words: people search for "select" and "union".

  Several "url" elements of a rule form one pattern. Of rules with the same
  level, the first one that matches wins. Give every alternative a fixed text of
  four characters or more, so that requests without these texts skip the rule.
-->
<group name="web,accesslog,">
  <rule id="31103" level="7">
    <if_sid>31100, 31108</if_sid>
    <url type="pcre2">(?i)union(?:[+ (]|%(?:25)?2[08]|%0[9a-d]|/\*[^*]*\*/|%2f%2a\w*%2a%2f|all|distinct)+select(?:[^a-z]|$)</url>
    <url type="pcre2">|(?:[(;]|%28|%3b)(?:\+|%20)*select(?:\+|%20)*(?:[(*\d@]|%28|%2a|%40|null|case|count|concat)</url>
    <url type="pcre2">|select(?:\+|%20)+(?:\*|%2a|\w+(?:(?:,|%2c)\w+)+)(?:\+|%20)+from</url>
    <url type="pcre2">|(?:(?:['")]|%2[279]|=-?\d+)(?:\+|%20)*(?:\+|%20)(?:or|and)(?:[+(']|%2[0278])</url>
    <url type="pcre2">|(?:'|%27)(?:or|and)(?:[+(']|%2[0278]))(?:[+(']|%2[0278])*\w+(?:[+']|%2[027])*(?:=|%3d)</url>
    <url type="pcre2">|(?:'|%27|=-?\d+)(?:[+)]|%2[09])+order(?:\+|%20)+by(?:\+|%20)+\d</url>
    <url type="pcre2">|(?:;|%3b)(?:\+|%20)*(?:drop(?:\+|%20)+table|insert(?:\+|%20)+into|delete(?:\+|%20)+from)</url>
    <url type="pcre2">|(?:sleep|benchmark|extractvalue|updatexml)(?:\(|%28)\d|load_file(?:\(|%28)</url>
    <url type="pcre2">|waitfor(?:\+|%20)+delay|information_schema\.|xp_cmdshell|(?:%27|admin'|1')--|'--[+%]</url>
    <description>Web: SQL injection from $(srcip).</description>
    <mitre>
      <id>T1190</id>
    </mitre>
    <group>attack,sql_injection,pci_dss_6.5.1,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <rule id="31166" level="6">
    <if_sid>31100, 31108</if_sid>
    <regex type="pcre2">"\(\) \{| \(\)\+\{|(?:[=?]\(\)|[=?]%28%29)%20(?:\{|%7[bB])</regex>
    <description>Web: Shellshock attack from $(srcip).</description>
    <mitre>
      <id>T1190</id>
    </mitre>
    <group>attack,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <rule id="31168" level="15">
    <if_sid>31166</if_sid>
    <id>^2</id>
    <url>cgi|.sh$</url>
    <description>Web: a CGI program answered a Shellshock attack from $(srcip).</description>
    <info>Means: A CGI program answered a request that runs commands through an old flaw in Bash, so the attack may have worked.</info>
    <info>Check: See whether this host's Bash lacks the fixes of September 2014, and whether the command in the log has left traces.</info>
    <info>Do: If so, disconnect the host and reinstall it; otherwise block the address.</info>
    <mitre>
      <id>T1190</id>
    </mitre>
    <group>attack,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <rule id="98401" level="10">
    <if_sid>31100, 31108</if_sid>
    <regex type="pcre2">(?i)(?:\$|%24)(?:\{|%7b)(?:jndi|lower|upper|::-|%3a%3a-)</regex>
    <description>Web: Log4Shell attack from $(srcip).</description>
    <info>Means: A request tried to run code through a flaw in the Java library Log4j; the alert doesn't say that it worked.</info>
    <info>Check: Find out whether a Java program behind this web server uses Log4j 2 older than 2.17.1.</info>
    <info>Do: If so, upgrade it at once, and treat its host as broken into if that has contacted the address in the request.</info>
    <mitre>
      <id>T1190</id>
    </mitre>
    <group>attack,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <rule id="31110" level="6">
    <if_sid>31100</if_sid>
    <url type="pcre2">(?i)\?(?:-|%2d|%ad)d(?:\+|%20)*(?:allow_url_include|auto_prepend_file|cgi\.)|\.php\?-s$</url>
    <description>Web: $(srcip) passes options to PHP-CGI.</description>
    <mitre>
      <id>T1190</id>
    </mitre>
    <group>attack,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <rule id="31104" level="6">
    <if_sid>31100, 31108</if_sid>
    <url type="pcre2">(?i)[/=\\]\.\.[/\\;]|(?:[/=]|%2f|%5c)\.\.(?:%2f|%5c|%25|%c0|%c1|/)|\.\.\.\.//</url>
    <url type="pcre2">|(?:%2e%2e|\.%2e|%2e\.)(?:/|%2f|%5c)|%252e%252e|%%32%65|%c0%ae</url>
    <url type="pcre2">|etc(?:/|%2f)(?:passwd|shadow)|proc(?:/|%2f)self|(?:win|boot)\.ini|cmd\.exe</url>
    <url type="pcre2">|(?:/|%2f)bin(?:/|%2f)(?:ba)?sh\b|%0d%0a(?:set-cookie|location(?::|%3a))</url>
    <url type="pcre2">|(?:[;|`]|%3b|%7c|%60|%0a|%26%26|\$\(|%24%28)(?:\+|%20)*</url>
    <url type="pcre2">(?:(?:wget|curl|chmod|uname|ping)(?:\+|%20|\$)|whoami)|%3bid$|;id;</url>
    <description>Web: path traversal or injection from $(srcip).</description>
    <mitre>
      <id>T1190</id>
    </mitre>
    <group>attack,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <rule id="31105" level="6">
    <if_sid>31100, 31108</if_sid>
    <url type="pcre2">(?i)(?:\<|%3c|%253c)(?:/script|%2fscript|script|iframe|svg|embed)\b</url>
    <url type="pcre2">|(?:[+/'"]|%2[027f])on(?:error|load|focus|click|mouseover|toggle)(?:=|%3d)</url>
    <url type="pcre2">|=javascript(?::|%3a)[\w.]+(?:\(|%28)|document\.cookie</url>
    <description>Web: cross-site scripting from $(srcip).</description>
    <mitre>
      <id>T1189</id>
    </mitre>
    <group>attack,pci_dss_6.5.7,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <!--
    Many pages ignore their query, so this doesn't prove that the attack worked.
  -->
  <rule id="31106" level="6">
    <if_sid>31103, 31104, 31105</if_sid>
    <id>^200$</id>
    <description>Web: the server answered an attack from $(srcip) with status 200.</description>
    <mitre>
      <id>T1190</id>
    </mitre>
    <group>attack,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <rule id="31152" level="10" frequency="8" timeframe="120">
    <if_matched_sid>31103</if_matched_sid>
    <same_srcip />
    <description>Web: repeated SQL injection from $(srcip).</description>
    <info>Means: One address keeps putting database commands into URLs, to read or change your data.</info>
    <info>Check: Look in the access log for requests of this address that got status 200 or 500, or unusually large answers.</info>
    <info>Do: If the address isn't your own scanner, block it, and have the pages that answered so tested and updated.</info>
    <mitre>
      <id>T1190</id>
    </mitre>
    <group>attack,sql_injection,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <rule id="31153" level="10" frequency="10" timeframe="120">
    <if_matched_sid>31104</if_matched_sid>
    <same_srcip />
    <description>Web: repeated path traversal or injection from $(srcip).</description>
    <info>Means: One address keeps trying to read the server's files or run commands through URLs.</info>
    <info>Check: Look in the access log for requests of this address that got status 200, and see what those URLs return.</info>
    <info>Do: If the address isn't your own scanner, block it, and replace any password or key that it could read.</info>
    <mitre>
      <id>T1190</id>
    </mitre>
    <group>attack,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <rule id="31154" level="10" frequency="10" timeframe="120">
    <if_matched_sid>31105</if_matched_sid>
    <same_srcip />
    <description>Web: repeated cross-site scripting from $(srcip).</description>
    <info>Means: One address keeps putting scripts into URLs, to find a page that would run them in your visitors' browsers.</info>
    <info>Check: Look in the access log for the pages that answered this address with status 200.</info>
    <info>Do: If the address isn't your own scanner, block it, and update the application behind those pages.</info>
    <mitre>
      <id>T1189</id>
    </mitre>
    <group>attack,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <rule id="98402" level="10" frequency="8" timeframe="120">
    <if_matched_sid>31106</if_matched_sid>
    <same_srcip />
    <description>Web: the server answered many attacks from $(srcip) with status 200.</description>
    <info>Means: The web server answered many attacks as if they were valid requests, so one may have worked.</info>
    <info>Check: Compare the sizes of these answers with that of your start page, as some sites answer every URL alike.</info>
    <info>Do: If they differ, take the application offline until it is mended, and replace the passwords that it can read.</info>
    <mitre>
      <id>T1190</id>
    </mitre>
    <group>attack,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <rule id="98403" level="6">
    <if_sid>31100</if_sid>
    <url type="pcre2">(?i)=(?:php|file|phar|expect|gopher)(?::|%3a)(?:/|%2f)|(?:/|%2f)169\.254\.169\.254</url>
    <description>Web: $(srcip) tries to make the server read a local resource.</description>
    <mitre>
      <id>T1190</id>
    </mitre>
    <group>attack,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <rule id="98404" level="6">
    <if_sid>31100, 31108</if_sid>
    <url>/eval-stdin.php|/invokefunction&|class.module.classLoader|/_ignition/execute-solution</url>
    <url>|@java.lang.Runtime|/wls-wsat/|/GponForm/diag_Form</url>
    <description>Web: $(srcip) probes for a known flaw that runs code.</description>
    <mitre>
      <id>T1190</id>
    </mitre>
    <group>attack,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <rule id="31514" level="6">
    <if_sid>31100</if_sid>
    <url type="pcre2">(?i)(?:shell|/cmd|/c99|/r57|/wso)\.(?:php|jsp|aspx?)\?(?:.*&)?(?:cmd|exec|command|c)=</url>
    <description>Web: $(srcip) sends a command to a web shell.</description>
    <mitre>
      <id>T1505.003</id>
    </mitre>
    <group>appsec,attack,despite_trust,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <rule id="31550" level="6">
    <if_sid>31100, 31108</if_sid>
    <url>%00</url>
    <description>Web: null byte in a URL from $(srcip).</description>
    <mitre>
      <id>T1190</id>
    </mitre>
    <group>appsec,attack,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <rule id="31515" level="6">
    <if_sid>31100, 31108</if_sid>
    <url type="pcre2">(?i)/(?:phpmyadmin|pma|myadmin)[^/]*/(?:scripts/)?setup</url>
    <description>Web: $(srcip) looks for the setup page of phpMyAdmin.</description>
    <mitre>
      <id>T1595.002</id>
    </mitre>
    <group>appsec,attack,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <rule id="31516" level="6">
    <if_sid>31100, 31108</if_sid>
    <url type="pcre2">(?i)^[^?]*(?:/\.(?:env|git|svn|ssh|aws|htpasswd|htaccess|bash_history|history)\b|/id_rsa</url>
    <url type="pcre2">|(?:\.bak|\.swp|\.php~|\.php\.(?:old|save|orig)|/(?:dump|backup|db)\.sql(?:\.gz)?)(?:\?|$))</url>
    <description>Web: $(srcip) asks for a file with secrets or a backup.</description>
    <mitre>
      <id>T1595.003</id>
    </mitre>
    <group>appsec,attack,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <rule id="98405" level="9">
    <if_sid>31516</if_sid>
    <id>^200$|^206$</id>
    <description>Web: the server answered a request of $(srcip) for secrets with status $(id).</description>
    <mitre>
      <id>T1552.001</id>
    </mitre>
    <group>appsec,attack,despite_trust,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <rule id="98406" level="10" frequency="8" timeframe="120">
    <if_matched_sid>31516</if_matched_sid>
    <same_srcip />
    <description>Web: $(srcip) searches for secrets and backups.</description>
    <info>Means: One address searches the web server for files with passwords, source code or backups.</info>
    <info>Check: Look in the access log for requests of this address that got status 200.</info>
    <info>Do: Remove any such file from the web server, and replace the passwords and keys in it.</info>
    <mitre>
      <id>T1595.003</id>
    </mitre>
    <group>web_scan,recon,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <rule id="31115" level="13">
    <if_sid>31100</if_sid>
    <id>^414$</id>
    <description>Web: a URL from $(srcip) is too long for the server.</description>
    <info>Means: The web server refused an overlong URL, which comes from a faulty link or an attempt to crash the server.</info>
    <info>Check: See whether the URL is one of your application's, or filler text and code.</info>
    <info>Do: Have the faulty link mended, or else block the address and keep the web server up to date.</info>
    <group>invalid_access,</group>
  </rule>

  <!-- Failed requests are left to 31101, so that 31151 counts them. The user agent is in quotes
       or, in the logs of IIS, follows port, user and client. -->
  <rule id="31508" level="6">
    <if_sid>31100, 31108</if_sid>
    <id negate="yes">^4</id>
    <regex type="pcre2">(?i)(?:(?:" |(?:Gzip|Sent-to) \S+ |user.agent": ?\[?)"[^"]*</regex>
    <regex type="pcre2">|^[\d-]{10} [^"]* \d+ \S+ [\da-f]*[.:]\S+ (?:HTTP/\S+ )?\S*)</regex>
    <regex type="pcre2">(?:nikto|sqlmap|nmap[ +]scripting|masscan|zgrab|nuclei|nessus|openvas</regex>
    <regex type="pcre2">|acunetix|whatweb|w3af|zmeu|morfeus)</regex>
    <description>Web: $(srcip) uses a security scanner.</description>
    <mitre>
      <id>T1595.002</id>
    </mitre>
    <group>appsec,attack,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <rule id="98407" level="10" frequency="14" timeframe="90">
    <if_matched_sid>31508</if_matched_sid>
    <same_srcip />
    <description>Web: many requests of a security scanner at $(srcip).</description>
    <info>Means: A program that searches websites for flaws is sending many requests.</info>
    <info>Check: Ask whether somebody has ordered a security test from this address.</info>
    <info>Do: If not, block the address, and look in the access log for its requests that succeeded.</info>
    <mitre>
      <id>T1595.002</id>
    </mitre>
    <group>web_scan,recon,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <rule id="98410" level="6">
    <if_sid>31100, 31108</if_sid>
    <id>^2|^3</id>
    <protocol>^GET$|^HEAD$</protocol>
    <regex type="pcre2">(?i)(?:(?:" |(?:Gzip|Sent-to) \S+ |user.agent": ?\[?)"[^"]*</regex>
    <regex type="pcre2">|^[\d-]{10} [^"]* \d+ \S+ [\da-f]*[.:]\S+ (?:HTTP/\S+ )?\S*)</regex>
    <regex type="pcre2">(?:gobuster|dirbuster|feroxbuster|wfuzz|fuzz[ +]faster|wpscan)</regex>
    <description>Web: a tool at $(srcip) that guesses paths found a page.</description>
    <mitre>
      <id>T1595.003</id>
    </mitre>
    <group>web_scan,recon,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <rule id="31509" level="3">
    <if_sid>31100, 31108</if_sid>
    <protocol>^POST$</protocol>
    <url type="pcre2">^[^?]*/wp-login\.php|/administrator(?:/|/index\.php)?$</url>
    <description>Web: $(srcip) tries to log in to WordPress or Joomla.</description>
    <group>appsec,</group>
  </rule>

  <rule id="31510" level="8" frequency="8" timeframe="30">
    <if_matched_sid>31509</if_matched_sid>
    <same_srcip />
    <description>Web: $(srcip) guesses passwords of WordPress or Joomla.</description>
    <mitre>
      <id>T1110.001</id>
    </mitre>
    <group>appsec,attack,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <rule id="98408" level="2">
    <if_sid>31100, 31108</if_sid>
    <protocol>^POST$</protocol>
    <url>/xmlrpc.php</url>
    <description>Web: XML-RPC call to WordPress.</description>
    <group>appsec,</group>
  </rule>

  <rule id="98409" level="8" frequency="20" timeframe="60">
    <if_matched_sid>98408</if_matched_sid>
    <same_srcip />
    <description>Web: many XML-RPC calls from $(srcip), which can carry passwords.</description>
    <mitre>
      <id>T1110</id>
    </mitre>
    <group>appsec,attack,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>
</group>
