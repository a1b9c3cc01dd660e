<!-- Agents and nodes start their own messages with "ossec: " or "wazuh: ". -->
<decoder name="ossec">
  <prematch>^ossec: </prematch>
  <type>ossec</type>
</decoder>

<decoder name="ossec-agent-state">
  <parent>ossec</parent>
  <type>ossec</type>
  <prematch>^ossec: Agent </prematch>
  <regex type="pcre2">^ossec: Agent (\w+): '(.+)'</regex>
  <order>status, extra_data</order>
  <fts>name, location, extra_data</fts>
</decoder>

<decoder name="ossec-log-file">
  <parent>ossec</parent>
  <type>ossec</type>
  <prematch>^ossec: File |^ossec: Event log </prematch>
  <regex type="pcre2">: '(.+)'</regex>
  <order>file</order>
</decoder>

<decoder name="ossec-whodata">
  <parent>ossec</parent>
  <type>ossec</type>
  <prematch>^ossec: Audit: </prematch>
  <regex type="pcre2">^ossec: Audit: (.+)</regex>
  <order>extra_data</order>
</decoder>

<decoder name="ossec-disk-usage">
  <parent>ossec</parent>
  <type>ossec</type>
  <prematch>^ossec: output: 'df </prematch>
  <regex type="pcre2">': (\S+) .* (\d+)% +(/.*)</regex>
  <order>device, usage, mount_point</order>
</decoder>

<decoder name="wazuh">
  <prematch>^wazuh: </prematch>
</decoder>

<decoder name="wazuh-buffer">
  <parent>wazuh</parent>
  <prematch>^wazuh: Agent buffer: </prematch>
  <regex type="pcre2">'(.+)'</regex>
  <order>level</order>
</decoder>

<decoder name="wazuh-shared-config">
  <parent>wazuh</parent>
  <prematch>^wazuh: Invalid remote configuration: </prematch>
  <regex type="pcre2">'(.+)'</regex>
  <order>module</order>
</decoder>

<!-- An agent's active-responses.log: time, program, and its input as JSON. -->
<decoder name="ar_log_json">
  <prematch type="pcre2">^\d{4}/\d\d/\d\d [\d:]{8} active-response/bin/\S+: (?=\{)</prematch>
  <plugin_decoder offset="after_prematch">JSON_Decoder</plugin_decoder>
</decoder>
