import static org.apache.zookeeper.CreateMode.EPHEMERAL;
import static org.apache.zookeeper.CreateMode.PERSISTENT;
import static org.apache.zookeeper.CreateMode.PERSISTENT_SEQUENTIAL;
import static org.apache.zookeeper.ZooDefs.Ids.CREATOR_ALL_ACL;
import static org.apache.zookeeper.ZooDefs.Ids.OPEN_ACL_UNSAFE;

import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.Watcher.Event.KeeperState;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.Stat;

/** ZooKeeper's client 3.4: OldClientCheck.java sasl|plain|quota ENDPOINT. */
public class OldClientCheck {
  static final byte[] DATA = {1};
  static String endpoint;

  static void expect(String what, Object wanted, Object got) {
    if (!wanted.equals(got)) throw new AssertionError(what + ": " + got + ", not " + wanted);
    System.out.println("ok   " + what);
  }

  static <T> T next(BlockingQueue<T> queue) throws Exception {
    T item = queue.poll(60, TimeUnit.SECONDS);
    if (item == null) throw new AssertionError("no event in 60 s");
    return item;
  }

  static ZooKeeper connect(KeeperState wanted) throws Exception {
    var states = new LinkedBlockingQueue<KeeperState>();
    var client = new ZooKeeper(endpoint, 30_000, event -> states.add(event.getState()));
    while (next(states) != wanted) {}
    return client;
  }

  /** Any exception but the server's answer ends the program. */
  static Code codeOf(Callable<?> request) throws Exception {
    try {
      request.call();
      return Code.OK;
    } catch (KeeperException error) {
      return error.code();
    }
  }

  static Op create(String path) {
    return Op.create(path, DATA, OPEN_ACL_UNSAFE, PERSISTENT);
  }

  static void sasl() throws Exception {
    ZooKeeper client = connect(KeeperState.SaslAuthenticated);
    client.create("/own", DATA, CREATOR_ALL_ACL, PERSISTENT);
    var id = client.getACL("/own", new Stat()).get(0).getId();
    expect("DIGEST-MD5 proves an identity", "sasl:app", id.getScheme() + ":" + id.getId());
    expect("which reads its node", Code.OK, codeOf(() -> client.getData("/own", false, null)));
    client.close();
  }

  static void plain() throws Exception {
    ZooKeeper client = connect(KeeperState.SyncConnected);
    expect("another client cannot", Code.NOAUTH, codeOf(() -> client.getData("/own", false, null)));
    expect("create", "/app", client.create("/app", DATA, OPEN_ACL_UNSAFE, PERSISTENT));
    expect("a sequential node", "/app/n0000000000",
        client.create("/app/n", DATA, OPEN_ACL_UNSAFE, PERSISTENT_SEQUENTIAL));

    var events = new LinkedBlockingQueue<String>();
    Watcher watcher = event -> events.add(event.getType() + " " + event.getPath());
    client.getData("/app", watcher, null);
    client.getChildren("/app", watcher);
    expect("multi", 3, client.multi(
        List.of(Op.check("/app", 0), Op.setData("/app", DATA, 0), create("/app/a"))).size());
    expect("a watch on data", "NodeDataChanged /app", next(events));
    expect("a watch on children", "NodeChildrenChanged /app", next(events));
    expect("a multi that fails", Code.BADVERSION,
        codeOf(() -> client.multi(List.of(create("/app/b"), Op.check("/app", 0)))));
    expect("changes nothing", true, client.exists("/app/b", false) == null);

    ZooKeeper owner = connect(KeeperState.SyncConnected);
    owner.create("/app/e", DATA, OPEN_ACL_UNSAFE, EPHEMERAL);
    client.sync("/app/e", (code, path, context) -> events.add("synced"), null);
    next(events);
    expect("an ephemeral node", owner.getSessionId(),
        client.exists("/app/e", watcher).getEphemeralOwner());
    owner.close();
    expect("goes with its session", "NodeDeleted /app/e", next(events));
    client.close();
  }

  /** The quota of /small is less than one large node. */
  static void quota() throws Exception {
    ZooKeeper client = connect(KeeperState.SyncConnected);
    byte[] large = new byte[100_000];
    client.create("/small", DATA, OPEN_ACL_UNSAFE, PERSISTENT);
    Code code = codeOf(() -> client.create("/small/a", large, OPEN_ACL_UNSAFE, PERSISTENT));
    expect("a write over the quota is refused with " + code, true,
        code != Code.OK && code != Code.CONNECTIONLOSS);
    expect("so is a multi", code,
        codeOf(() -> client.multi(List.of(create("/small/b"), Op.setData("/small", large, -1)))));
    expect("the session goes on", List.of(), client.getChildren("/small", false));
    client.close();
  }

  public static void main(String[] arguments) throws Exception {
    endpoint = arguments[1];
    switch (arguments[0]) {
      case "sasl" -> sasl();
      case "plain" -> plain();
      case "quota" -> quota();
      default -> throw new IllegalArgumentException(arguments[0]);
    }
  }
}
