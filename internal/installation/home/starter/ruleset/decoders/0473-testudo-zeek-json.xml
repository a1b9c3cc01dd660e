<!-- Zeek's logs of connections and notices, in JSON.
     No rule file has this file's name, so your own decoder "zeek" displaces no rules. -->
<decoder name="zeek">
  <refines>json</refines>
  <field name="id.orig_h" />
  <set name="srcip" from="id.orig_h" />
  <set name="srcport" from="id.orig_p" />
  <set name="dstip" from="id.resp_h" />
  <set name="dstport" from="id.resp_p" />
  <set name="protocol" from="proto" />
</decoder>

<!-- A notice that sums up several connections has only src and dst. -->
<decoder name="zeek">
  <refines>json</refines>
  <field name="note" type="pcre2">^\w+::\w+$</field>
  <field name="ts" />
  <set name="srcip" from="src, id.orig_h" />
  <set name="dstip" from="dst, id.resp_h" />
</decoder>
