// Three Kafka brokers in ZooKeeper mode, in one JVM. Arguments: scenario, endpoint, folder.
//
// operate: topics, records, configuration, ACLs, the controller's shutdown, and the loss of its
// successor's session. move: the brokers keep running while kafka-move.sh replaces the servers.
// return: the same while round-trip.sh replaces them twice.
// endure: they keep their sessions while shared-cluster.sh runs careless clients.

import java.nio.file.*;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;
import kafka.server.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.acl.*;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.*;
import org.apache.kafka.common.resource.*;
import org.apache.kafka.common.serialization.*;
import org.apache.kafka.common.utils.Time;
import org.apache.zookeeper.ZooKeeper;

public class KafkaCheck {
  static final KafkaServer[] brokers = new KafkaServer[3];
  static final int[] ports = new int[3];
  static final String chroot = System.getProperty("chroot", "/kafka");
  static final boolean hasSasl = System.getProperty("java.security.auth.login.config") != null;
  static String endpoint, folder, bootstrap = "";
  static Admin admin;

  static void until(String what, Callable<Boolean> condition) throws Exception {
    Exception last = null;
    for (long end = System.nanoTime() + 180_000_000_000L; System.nanoTime() < end;
        Thread.sleep(300)) {
      try {
        if (condition.call()) {
          System.out.println("ok   " + what);
          return;
        }
      } catch (Exception e) {
        last = e;
      }
    }
    throw new Exception("never: " + what, last);
  }

  /** Pauses until the script has done its part. */
  static void stage(String name) throws Exception {
    Files.createFile(Path.of(folder, name + ".reached"));
    while (!Files.exists(Path.of(folder, name + ".done"))) Thread.sleep(100);
  }

  /** Kafka repeats a request whose answer was lost, and then finds its own change. */
  static void change(Future<?> request) throws Exception {
    try {
      request.get();
    } catch (ExecutionException e) {
      if (!(e.getCause() instanceof TopicExistsException
              || e.getCause() instanceof InvalidPartitionsException
              || e.getCause() instanceof UnknownTopicOrPartitionException))
        throw e;
    }
  }

  static void start(int id) {
    var p = new Properties();
    for (String pair : List.of("broker.id=" + id, "zookeeper.connect=" + endpoint + chroot,
             "log.dirs=" + folder + "/" + id, "listeners=PLAINTEXT://127.0.0.1:" + ports[id],
             "offsets.topic.num.partitions=2", "log.cleaner.enable=false",
             "zookeeper.set.acl=" + hasSasl, "log.index.size.max.bytes=65536",
             "group.initial.rebalance.delay.ms=0", "num.io.threads=2", "num.network.threads=1",
             "authorizer.class.name=kafka.security.authorizer.AclAuthorizer",
             "allow.everyone.if.no.acl.found=true"))
      p.put(pair.split("=")[0], pair.split("=")[1]);
    brokers[id] =
        new KafkaServer(new KafkaConfig(p), Time.SYSTEM, scala.Option.apply("broker" + id), false);
    brokers[id].startup();
  }

  static int controller() {
    int found = -1;
    for (int id = 0; id < 3; id++)
      if (brokers[id] != null && brokers[id].kafkaController().isActive())
        found = found == -1 ? id : -2;
    return found;
  }

  static boolean inSync(String topic, int replicas) throws Exception {
    return admin.describeTopics(List.of(topic))
        .allTopicNames()
        .get()
        .get(topic)
        .partitions()
        .stream()
        .allMatch(p -> p.leader() != null && p.isr().size() == replicas);
  }

  static void produce(int from) throws Exception {
    try (var producer = new KafkaProducer<>(Map.<String, Object>of("bootstrap.servers", bootstrap),
             new StringSerializer(), new StringSerializer())) {
      var sent = new ArrayList<Future<?>>();
      for (int i = from; i < from + 100; i++)
        sent.add(producer.send(new ProducerRecord<>("t", "k" + i, "v" + i)));
      for (var one : sent) one.get();
    }
  }

  static void consume(int count) throws Exception {
    var seen = new HashSet<String>();
    try (var consumer = new KafkaConsumer<>(Map.<String, Object>of("bootstrap.servers", bootstrap,
                                                "group.id", "g", "auto.offset.reset", "earliest"),
             new StringDeserializer(), new StringDeserializer())) {
      consumer.subscribe(List.of("t"));
      until("all " + count + " records are consumed", () -> {
        consumer.poll(Duration.ofSeconds(1)).forEach(r -> seen.add(r.value()));
        return seen.size() == count;
      });
    }
  }

  static void createTopic(String name, int partitions) throws Exception {
    change(admin.createTopics(List.of(new NewTopic(name, partitions, (short) 3))).all());
    until("topic " + name + " with " + partitions + " x 3 replicas", () -> inSync(name, 3));
  }

  static void changeRetention() throws Exception {
    var topic = new ConfigResource(ConfigResource.Type.TOPIC, "t");
    admin
        .incrementalAlterConfigs(Map.of(topic,
            List.of(new AlterConfigOp(
                new ConfigEntry("retention.ms", "7654321"), AlterConfigOp.OpType.SET))))
        .all()
        .get();
    until("a change of configuration reaches every broker",
        ()
            -> Arrays.stream(brokers).allMatch(b
                -> b.logManager()
                        .getLog(new org.apache.kafka.common.TopicPartition("t", 0), false)
                        .get()
                        .config()
                        .retentionMs
                    == 7654321));
  }

  static void startAll() throws Exception {
    for (int id = 0; id < 3; id++) {
      ports[id] = 9092 + id;
      bootstrap += (id > 0 ? "," : "") + "127.0.0.1:" + ports[id];
      start(id);
    }
    admin = Admin.create(
        Map.<String, Object>of("bootstrap.servers", bootstrap, "default.api.timeout.ms", 180_000));
    until("three brokers, one controller",
        () -> admin.describeCluster().nodes().get().size() == 3 && controller() >= 0);
    createTopic("t", 12);
    produce(0);
  }

  /** What a broker would lose with its session: in its own memory, and in its node. */
  static List<Object> registrations() throws Exception {
    var all = new ArrayList<Object>(List.of(controller()));
    for (int id = 0; id < 3; id++) {
      ZooKeeper client = brokers[id].zkClient().currentZooKeeper();
      var node = client.exists("/brokers/ids/" + id, false);
      all.add(List.of(client.getSessionId(), node.getEphemeralOwner(), node.getCzxid(),
          brokers[id].kafkaController().brokerEpoch(), brokers[id].kafkaController().epoch()));
    }
    return all;
  }

  /** Returns the registrations, which have outlived the move. */
  static List<Object> moveIn() throws Exception {
    startAll();
    stage("first-import");
    createTopic("between", 2);
    produce(100);
    var before = registrations();
    stage("move");
    until("the same sessions, broker epochs and controller", () -> registrations().equals(before));
    until("both topics are there",
        ()
            -> brokers[0].zkClient().topicExists("t")
            && brokers[0].zkClient().topicExists("between"));
    changeRetention();
    createTopic("after", 2);
    produce(200);
    consume(300);
    Thread.sleep(brokers[0].config().zkSessionTimeoutMs() * 3 / 2);
    until("and still the same after the session timeout", () -> registrations().equals(before));
    return before;
  }

  static void moveInAndBack() throws Exception {
    var before = moveIn();
    stage("move-back");
    until("the same registrations after the way back", () -> registrations().equals(before));
    until("the topic from in between is there", () -> brokers[0].zkClient().topicExists("after"));
    createTopic("back", 2);
    produce(300);
    consume(100);
  }

  static void move() throws Exception {
    moveIn();
    int first = controller();
    long epoch = brokers[first].kafkaController().brokerEpoch();
    brokers[first].shutdown();
    brokers[first] = null;
    until("another controller when an imported session ends",
        () -> controller() >= 0 && inSync("t", 2));
    start(first);
    until("the broker is back with a higher epoch",
        () -> inSync("t", 3) && brokers[first].kafkaController().brokerEpoch() > epoch);
  }

  static void endure() throws Exception {
    startAll();
    var before = registrations();
    stage("neighbours");
    if (!registrations().equals(before))
      throw new Exception("a session or the controller has changed: " + registrations());
    createTopic("after", 2);
    produce(100);
    consume(200);
  }

  static void operate() throws Exception {
    startAll();
    changeRetention();
    admin
        .createAcls(List.of(
            new AclBinding(new ResourcePattern(ResourceType.TOPIC, "other", PatternType.LITERAL),
                new AccessControlEntry("User:x", "*", AclOperation.READ, AclPermissionType.ALLOW))))
        .all()
        .get();
    until("an ACL reaches every broker",
        ()
            -> Arrays.stream(brokers).allMatch(
                b -> b.authorizer().get().acls(AclBindingFilter.ANY).iterator().hasNext()));

    int first = controller();
    brokers[first].shutdown();
    brokers[first] = null;
    until("another controller after a shutdown", () -> controller() >= 0 && inSync("t", 2));
    produce(100);
    start(first);
    until("the broker is back in sync", () -> inSync("t", 3));

    KafkaServer second = brokers[controller()];
    int epoch = second.kafkaController().epoch();
    long brokerEpoch = second.kafkaController().brokerEpoch();
    ZooKeeper own = second.zkClient().currentZooKeeper();
    until("the controller's session is closed from outside", () -> {
      try (var twin = new ZooKeeper(
               endpoint, 18000, event -> {}, own.getSessionId(), own.getSessionPasswd())) {
        twin.exists("/", false);
      } catch (
          org.apache.zookeeper.KeeperException e) { /* The broker took it back, or it is gone. */
      }
      Thread.sleep(3000);
      return second.zkClient().currentZooKeeper() != own;
    });
    until("a later controller epoch, and a higher broker epoch (czxid)",
        ()
            -> controller() >= 0 && brokers[controller()].kafkaController().epoch() > epoch
            && second.kafkaController().brokerEpoch() > brokerEpoch && inSync("t", 3));
    produce(200);

    consume(300);
    change(admin.createPartitions(Map.of("t", NewPartitions.increaseTo(15))).all());
    until("more partitions",
        ()
            -> admin.describeTopics(List.of("t")).allTopicNames().get().get("t").partitions().size()
                == 15
            && inSync("t", 3));
    change(admin.deleteTopics(List.of("t")).all());
    until("the topic's nodes are removed", () -> !second.zkClient().topicExists("t"));
  }

  public static void main(String[] args) {
    System.setProperty("org.slf4j.simpleLogger.defaultLogLevel", "warn");
    endpoint = args[1];
    folder = args[2];
    try {
      if (args[0].equals("move"))
        move();
      else if (args[0].equals("return"))
        moveInAndBack();
      else if (args[0].equals("endure"))
        endure();
      else
        operate();
    } catch (Throwable e) {
      e.printStackTrace();
      System.out.println(e);
      Runtime.getRuntime().halt(1);
    }
    Runtime.getRuntime().halt(0);
  }
}
