<?xml version="1.0" encoding="UTF-8"?>
<!-- SPDX-License-Identifier: Apache-2.0 -->
<solr>
  <str name="coreRootDirectory">cores</str>
  <str name="allowPaths">/run/site/shared</str>
  <solrcloud>
    <str name="host">${host}</str>
    <int name="hostPort">${jetty.port}</int>
    <str name="hostContext">solr</str>
    <!-- as in the file that Solr ships -->
    <int name="zkClientTimeout">30000</int>
  </solrcloud>
</solr>
