// Arguments: scenario, endpoint, folder.
//
// recipes: Curator's recipes, and what they do when a connection is cut for a moment or for good.
// elections: the recipes that can repeat a request safely, while curator.sh kills leaders.

import java.net.*;
import java.nio.file.*;
import java.util.*;
import java.util.concurrent.*;
import java.util.concurrent.atomic.*;
import org.apache.curator.framework.*;
import org.apache.curator.framework.recipes.atomic.*;
import org.apache.curator.framework.recipes.barriers.*;
import org.apache.curator.framework.recipes.cache.*;
import org.apache.curator.framework.recipes.leader.*;
import org.apache.curator.framework.recipes.locks.*;
import org.apache.curator.framework.recipes.nodes.*;
import org.apache.curator.framework.recipes.queue.*;
import org.apache.curator.framework.recipes.shared.*;
import org.apache.curator.retry.*;
import org.apache.curator.x.discovery.*;
import org.apache.zookeeper.*;

public class CuratorCheck {
  interface Body {
    void run() throws Exception;
  }
  interface Each {
    void run(CuratorFramework client) throws Exception;
  }

  static final String space = "curator-" + UUID.randomUUID();
  static final List<CuratorFramework> all = new ArrayList<>();
  static final ExecutorService threads = Executors.newCachedThreadPool();
  static String[] servers;
  static String folder;
  static int failed;

  /** A way to the servers that can be cut. Each connection goes to the next server. */
  static class Cable {
    final ServerSocket door = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    final List<Socket> open = new CopyOnWriteArrayList<>();
    volatile boolean isCut;

    Cable() throws Exception {
      threads.submit(() -> {
        for (int i = 0;; i++) {
          Socket near = door.accept();
          if (isCut) {
            near.close();
            continue;
          }
          String[] to = servers[i % servers.length].split(":");
          Socket far = new Socket(to[0], Integer.parseInt(to[1]));
          for (Socket[] pair : new Socket[][] {{near, far}, {far, near}}) {
            open.add(pair[0]);
            pair[0].setTcpNoDelay(true);
            threads.submit(() -> {
              try (near; far) {
                return pair[0].getInputStream().transferTo(pair[1].getOutputStream());
              }
            });
          }
        }
      });
    }

    void cut() throws Exception {
      isCut = true;
      for (Socket one : open) one.close();
    }
    CuratorFramework client(int timeout) throws Exception {
      return start(builder("127.0.0.1:" + door.getLocalPort(), timeout).ensembleTracker(false));
    }
  }

  static CuratorFrameworkFactory.Builder builder(String to, int timeout) {
    return CuratorFrameworkFactory.builder()
        .connectString(to)
        .sessionTimeoutMs(timeout)
        .connectionTimeoutMs(timeout)
        .namespace(space)
        .defaultData(new byte[0])
        .retryPolicy(new RetryNTimes(20, 200));
  }

  static CuratorFramework start(CuratorFrameworkFactory.Builder builder) throws Exception {
    CuratorFramework client = builder.build();
    client.start();
    expect(client.blockUntilConnected(30, TimeUnit.SECONDS), "connected");
    return client;
  }

  static void expect(boolean holds, String what) throws Exception {
    if (!holds) throw new Exception("not so: " + what);
  }

  static void until(String what, Callable<Boolean> condition) throws Exception {
    for (int i = 0; i < 900 && !condition.call(); i++) Thread.sleep(100);
    expect(condition.call(), what);
  }

  static void together(Each each) throws Exception {
    for (var one : all.stream()
             .map(c -> threads.submit(() -> {
               each.run(c);
               return null;
             }))
             .toList())
      one.get();
  }

  static void test(String name, Body body) {
    try {
      threads
          .submit(() -> {
            body.run();
            return null;
          })
          .get(150, TimeUnit.SECONDS);
      System.out.println("ok   " + name);
    } catch (Exception e) {
      failed++;
      e.printStackTrace();
      System.out.println("FAIL " + name + ": " + e);
    }
  }

  static String text(CuratorCache cache, String path) {
    return cache.get(path).map(d -> new String(d.getData())).orElse(null);
  }

  static void recipes(String endpoint) throws Exception {
    for (int i = 0; i < 4; i++) all.add(start(builder(endpoint, 30000)));
    CuratorFramework a = all.get(0), b = all.get(1);

    test("mutex", () -> {
      var inside = new AtomicInteger();
      together(c -> {
        var lock = new InterProcessMutex(c, "/locks/mutex");
        for (int i = 0; i < 25; i++) {
          lock.acquire();
          expect(inside.incrementAndGet() == 1, "alone");
          Thread.sleep(2);
          inside.decrementAndGet();
          lock.release();
        }
      });
    });
    test("read-write lock", () -> {
      var one = new InterProcessReadWriteLock(a, "/locks/rw");
      var two = new InterProcessReadWriteLock(b, "/locks/rw");
      one.readLock().acquire();
      expect(two.readLock().acquire(20, TimeUnit.SECONDS), "two readers");
      two.readLock().release();
      expect(!two.writeLock().acquire(300, TimeUnit.MILLISECONDS), "no writer beside a reader");
      one.readLock().release();
      expect(two.writeLock().acquire(20, TimeUnit.SECONDS), "then the writer");
      two.writeLock().release();
    });
    test("semaphore", () -> {
      var inside = new AtomicInteger();
      together(c -> {
        var semaphore = new InterProcessSemaphoreV2(c, "/semaphore", 2);
        for (int i = 0; i < 8; i++) try (var lease = semaphore.acquire()) {
            expect(inside.incrementAndGet() <= 2, "two at most");
            Thread.sleep(10);
            inside.decrementAndGet();
          }
      });
    });
    test("atomic counter", () -> {
      together(c -> {
        var n = new DistributedAtomicLong(c, "/n", new RetryNTimes(1000, 2));
        for (int i = 0; i < 25; i++) expect(n.increment().succeeded(), "counted");
      });
      a.getZookeeperClient().getZooKeeper().sync("/");
      expect(
          new DistributedAtomicLong(a, "/n", new RetryOneTime(1)).get().postValue() == 100, "100");
    });
    test("double barrier", () -> {
      var came = new AtomicInteger();
      together(c -> {
        var barrier = new DistributedDoubleBarrier(c, "/barrier", 4);
        came.incrementAndGet();
        barrier.enter();
        expect(came.get() == 4, "all came");
        Thread.sleep(1000);
        barrier.leave();
      });
    });
    test("queue", () -> {
      for (int i = 0; i < 30; i++)
        new SimpleDistributedQueue(a, "/queue").offer(new byte[] {(byte) i});
      for (int i = 0; i < 30; i++)
        expect(new SimpleDistributedQueue(b, "/queue").take()[0] == i, "in order");
    });
    test("shared count", () -> {
      try (var one = new SharedCount(a, "/count", 0); var two = new SharedCount(b, "/count", 0)) {
        one.start();
        two.start();
        one.setCount(7);
        until("the other sees it", () -> two.getCount() == 7);
      }
    });
    test("transaction", () -> {
      var op = a.transactionOp();
      a.transaction().forOperations(
          op.create().forPath("/txn"), op.setData().withVersion(0).forPath("/txn", new byte[1]));
      try {
        a.transaction().forOperations(op.delete().forPath("/txn"), op.check().forPath("/none"));
        expect(false, "refused");
      } catch (KeeperException.NoNodeException e) {
        expect(a.checkExists().forPath("/txn").getVersion() == 1, "rolled back");
      }
    });
    test("digest", () -> {
      try (var owner =
               start(builder(endpoint, 30000).authorization("digest", "alice:secret".getBytes()))) {
        owner.create().withACL(ZooDefs.Ids.CREATOR_ALL_ACL).forPath("/private");
        a.getZookeeperClient().getZooKeeper().sync("/");
        try {
          a.getData().forPath("/private");
          expect(false, "refused");
        } catch (KeeperException.NoAuthException e) {
          owner.getData().forPath("/private");
        }
      }
    });
    test("service discovery", () -> {
      var seeker =
          ServiceDiscoveryBuilder.builder(Void.class).client(a).basePath("/services").build();
      seeker.start();
      var found = seeker.serviceCacheBuilder().name("web").build();
      found.start();
      try (var host = start(builder(endpoint, 30000))) {
        ServiceDiscoveryBuilder.builder(Void.class)
            .client(host)
            .basePath("/services")
            .build()
            .registerService(
                ServiceInstance.<Void>builder().name("web").address("127.0.0.1").port(80).build());
        until("it appears", () -> found.getInstances().size() == 1);
      }
      until("it goes with its session", () -> found.getInstances().isEmpty());
    });
    test("caches and a lock survive a short cut", () -> {
      var cable = new Cable();
      try (var c = cable.client(30000); var cache = CuratorCache.build(c, "/tree");
          var old = new TreeCache(c, "/tree")) {
        cache.start();
        old.start();
        for (int i = 0; i < 50; i++)
          a.create().creatingParentsIfNeeded().forPath(
              "/tree/d" + i % 5 + "/n" + i, "1".getBytes());
        until("filled", () -> cache.size() == 56 && old.size() == 56);
        new InterProcessMutex(c, "/locks/held").acquire();
        long session = c.getZookeeperClient().getZooKeeper().getSessionId();
        cable.cut();
        a.setData().forPath("/tree/d0/n0", "2".getBytes());
        a.delete().forPath("/tree/d1/n1");
        a.create().forPath("/tree/new", "3".getBytes());
        expect(!new InterProcessMutex(a, "/locks/held").acquire(1, TimeUnit.SECONDS), "still held");
        cable.isCut = false;
        until("caught up",
            ()
                -> "2".equals(text(cache, "/tree/d0/n0")) && "3".equals(text(cache, "/tree/new"))
                && old.getCurrentData("/tree/d1/n1") == null
                && old.getCurrentData("/tree/new") != null);
        a.setData().forPath("/tree/d4/n4", "4".getBytes());
        until("watches work again",
            ()
                -> "4".equals(text(cache, "/tree/d4/n4"))
                && old.getCurrentData("/tree/d4/n4").getData()[0] == '4');
        expect(c.getZookeeperClient().getZooKeeper().getSessionId() == session, "the same session");
      }
    });
    test("a leader that is cut off loses before another wins, and comes back", () -> {
      var cable = new Cable();
      try (var c = cable.client(8000); var one = new LeaderLatch(c, "/leader");
          var two = new LeaderLatch(a, "/leader");
          var node = new PersistentNode(c, CreateMode.EPHEMERAL, false, "/alive", new byte[0])) {
        node.start();
        one.start();
        one.await();
        two.start();
        expect(node.waitForInitialCreate(20, TimeUnit.SECONDS), "the node is there");
        cable.cut();
        two.await();
        expect(
            !one.hasLeadership() && a.checkExists().forPath("/alive") == null, "the first is gone");
        cable.isCut = false;
        until("it is back with a new session",
            () -> a.checkExists().forPath("/alive") != null && two.getParticipants().size() == 2);
      }
    });
    test("TTL node", () -> {
      a.create().withTtl(500).withMode(CreateMode.PERSISTENT_WITH_TTL).forPath("/ttl");
      until("it goes", () -> a.checkExists().forPath("/ttl") == null);
    });
    test("empty lock parents are removed",
        () -> until("gone", () -> a.checkExists().forPath("/locks/mutex") == null));
    test("the ensemble tracker has left the servers alone, or named those that there are",
        ()
            -> expect(a.getZookeeperClient().getCurrentConnectionString().split(",").length
                    >= servers.length,
                "servers"));
  }

  /** Pauses until the script has done its part. */
  static void stage(String name) throws Exception {
    Files.createFile(Path.of(folder, name + ".reached"));
    while (!Files.exists(Path.of(folder, name + ".done"))) Thread.sleep(100);
  }

  static List<Long> sessions() throws Exception {
    var ids = new ArrayList<Long>();
    for (var c : all) ids.add(c.getZookeeperClient().getZooKeeper().getSessionId());
    return ids;
  }

  /** Runs a step again and again on all clients until `end`, and once more after it. */
  static Future<Integer> repeat(Future<?> end, Each step) {
    return threads.submit(() -> {
      int rounds = 1;
      for (; !end.isDone(); rounds++) together(step);
      together(step);
      return rounds;
    });
  }

  static void elections(String endpoint) throws Exception {
    // A client for each server, so that the leader's client is always among them.
    for (String server : servers)
      all.add(
          start(builder(server, 40000).ensembleTracker(false).retryPolicy(new RetryForever(200))));
    // And three that move to another server.
    for (int i = 0; i < 3; i++)
      all.add(start(builder(endpoint, 40000).retryPolicy(new RetryForever(200))));
    var before = sessions();
    CuratorFramework a = all.get(0), b = all.get(3);
    new InterProcessMutex(a, "/locks/held").acquire();
    var latches = all.stream().map(c -> new LeaderLatch(c, "/leader")).toList();
    for (var latch : latches) latch.start();
    var caches = all.stream().map(c -> CuratorCache.build(c, "/tree")).toList();
    caches.forEach(CuratorCache::start);
    for (int i = 0; i < all.size(); i++) a.create().creatingParentsIfNeeded().forPath("/tree/" + i);
    a.create().forPath("/count", "0".getBytes());

    var end = threads.submit(() -> {
      stage("elections");
      return null;
    });
    var holders = new AtomicInteger();
    var counted = new AtomicInteger();
    var mutex = repeat(end, c -> {
      var lock = new InterProcessMutex(c, "/locks/mutex");
      lock.acquire();
      expect(holders.incrementAndGet() == 1, "alone");
      expect(new String(c.getData().forPath("/count")).equals("" + counted.get()),
          "the last holder's write is there");
      c.setData().forPath("/count", ("" + counted.incrementAndGet()).getBytes());
      holders.decrementAndGet();
      lock.release();
    });
    var leases = new AtomicInteger();
    var semaphore = repeat(end, c -> {
      try (var lease = new InterProcessSemaphoreV2(c, "/semaphore", 2).acquire()) {
        expect(leases.incrementAndGet() <= 2, "two at most");
        Thread.sleep(20);
        leases.decrementAndGet();
      }
    });
    var written = new AtomicIntegerArray(all.size());
    var writes = repeat(end, c -> {
      int i = all.indexOf(c);
      c.setData().forPath("/tree/" + i, ("" + written.incrementAndGet(i)).getBytes());
      Thread.sleep(50);
    });
    end.get();

    test("a mutex guards a counter", () -> expect(mutex.get() > 1, "rounds"));
    test("semaphore", () -> expect(semaphore.get() > 1, "rounds"));
    test("every cache has the last writes", () -> {
      writes.get();
      for (int i = 0; i < all.size(); i++) {
        String path = "/tree/" + i, last = "" + written.get(i);
        until(path, () -> caches.stream().allMatch(cache -> last.equals(text(cache, path))));
      }
    });
    test("a latch has one leader",
        () -> until("one", () -> latches.stream().filter(LeaderLatch::hasLeadership).count() == 1));
    test("a lock is still held",
        ()
            -> expect(
                !new InterProcessMutex(b, "/locks/held").acquire(1, TimeUnit.SECONDS), "held"));
    test("no session was lost", () -> expect(sessions().equals(before), "the same sessions"));
    System.out.println("     the mutex was taken " + counted + " times");
  }

  public static void main(String[] args) {
    System.setProperty("org.slf4j.simpleLogger.defaultLogLevel", "warn");
    servers = args[1].split(",");
    folder = args[2];
    try {
      if (args[0].equals("elections"))
        elections(args[1]);
      else
        recipes(args[1]);
    } catch (Throwable e) {
      failed++;
      e.printStackTrace();
      System.out.println(e);
    }
    Runtime.getRuntime().halt(failed == 0 ? 0 : 1);
  }
}
