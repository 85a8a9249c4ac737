import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import java.util.concurrent.TimeUnit;
import org.apache.solr.client.solrj.SolrQuery;
import org.apache.solr.client.solrj.impl.CloudHttp2SolrClient;
import org.apache.solr.client.solrj.impl.CloudSolrClient;
import org.apache.solr.client.solrj.request.CollectionAdminRequest;
import org.apache.solr.cloud.MiniSolrCloudCluster;
import org.apache.solr.cloud.ZkConfigSetService;
import org.apache.solr.common.SolrInputDocument;
import org.apache.solr.common.cloud.ZkStateReader;
import org.apache.solr.embedded.JettyConfig;
import org.apache.solr.embedded.JettySolrRunner;

/** SolrCloud on ENDPOINT, with its files in FOLDER: SolrCheck.java operate ENDPOINT FOLDER. */
public class SolrCheck {
  static final String CONFIG = """
      <config><luceneMatchVersion>LATEST</luceneMatchVersion>
        <schemaFactory class="ClassicIndexSchemaFactory"/>
        <updateHandler class="solr.DirectUpdateHandler2"><updateLog/></updateHandler>
        <requestHandler name="/select" class="solr.SearchHandler"/></config>""";
  static final String SCHEMA = """
      <schema name="books" version="1.6"><uniqueKey>id</uniqueKey>
        <fieldType name="string" class="solr.StrField"/>
        <fieldType name="long" class="solr.LongPointField" docValues="true"/>
        <field name="id" type="string"/><field name="_version_" type="long"/></schema>""";

  static void check(String what, boolean holds) {
    if (!holds) throw new AssertionError(what);
    System.out.println("ok   " + what);
  }

  static JettySolrRunner startNode(String endpoint, Path home) throws Exception {
    Files.createDirectories(home);
    Files.writeString(home.resolve("solr.xml"), MiniSolrCloudCluster.DEFAULT_CLOUD_SOLR_XML);
    Properties settings = new Properties();
    settings.setProperty("zkHost", endpoint);
    var node = new JettySolrRunner(home.toString(), settings, JettyConfig.builder().build());
    node.start();
    return node;
  }

  /** Returns how many documents there are afterwards. */
  static long addHundred(CloudSolrClient solr, int first) throws Exception {
    for (int id = first; id < first + 100; id++) {
      solr.add("books", new SolrInputDocument("id", Integer.toString(id)));
    }
    solr.commit("books");
    return solr.query("books", new SolrQuery("*:*")).getResults().getNumFound();
  }

  static void operate(String endpoint, Path folder) throws Exception {
    JettySolrRunner first = startNode(endpoint, folder.resolve("first"));
    JettySolrRunner second = startNode(endpoint, folder.resolve("second"));
    CloudSolrClient solr =
        new CloudHttp2SolrClient.Builder(List.of(endpoint.split(",")), Optional.empty()).build();
    ZkStateReader state = ZkStateReader.from(solr);
    Path files = Files.createDirectories(folder.resolve("conf"));
    Files.writeString(files.resolve("solrconfig.xml"), CONFIG);
    Files.writeString(files.resolve("schema.xml"), SCHEMA);
    new ZkConfigSetService(state.getZkClient()).uploadConfig("books", files, true);
    CollectionAdminRequest.createCollection("books", "books", 2, 2).process(solr);
    check("two shards with two replicas take documents", addHundred(solr, 0) == 100);

    URI page = URI.create(first.getBaseUrl() + "/admin/zookeeper/status?wt=json&indent=false");
    String status = new String(page.toURL().openStream().readAllBytes());
    System.err.println(status);
    check("the status page shows a green ensemble",
        status.contains("\"status\":\"green\"") && status.contains("\"mode\":\"ensemble\""));

    Files.createFile(folder.resolve("election.reached"));
    while (!Files.exists(folder.resolve("election.done"))) Thread.sleep(200);
    check("documents are added after an election", addHundred(solr, 100) == 200);

    String survivor = second.getNodeName();
    first.stop();
    state.waitForState("books", 120, TimeUnit.SECONDS, (live, books) ->
        live.size() == 1 && books.getSlices().stream().allMatch(
            shard -> shard.getLeader() != null
                && shard.getLeader().getNodeName().equals(survivor)));
    check("the other node takes over both shards", addHundred(solr, 200) == 300);
    CollectionAdminRequest.deleteCollection("books").process(solr);
    check("the new overseer deletes it", CollectionAdminRequest.listCollections(solr).isEmpty());
  }

  public static void main(String[] arguments) {
    try {
      operate(arguments[1], Path.of(arguments[2]));
    } catch (Throwable problem) {
      problem.printStackTrace();
      Runtime.getRuntime().halt(1);
    }
    Runtime.getRuntime().halt(0);
  }
}
