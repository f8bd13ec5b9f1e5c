// managed by Salt - edit salt/marathon/files/link/LeadingMaster.java
package org.apache.mesos;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.Watcher.Event.EventType;
import org.apache.zookeeper.ZooKeeper;

/** Finds the leading master in ZooKeeper, where every client may read the masters' nodes. */
final class LeadingMaster {
  private static final Pattern URL = Pattern.compile("zk://([^/@]+)(/.+)");
  private static final Pattern ADDRESS = Pattern.compile("\"pid\":\"master@([^\"]+)\"");
  private static final int SESSION_MILLISECONDS = 10_000;

  private final String servers;
  private final String path;
  private ZooKeeper client;

  LeadingMaster(String url) {
    Matcher parts = URL.matcher(url);
    if (!parts.matches()) {
      throw new IllegalArgumentException("--master must be zk://HOST:PORT,HOST:PORT/PATH, without a login");
    }
    servers = parts.group(1);
    path = parts.group(2);
  }

  /** Returns the leader's host:port, and calls {@code gone} when its node disappears. */
  String find(Runnable gone) throws IOException, InterruptedException {
    if (client == null || !client.getState().isAlive()) {
      client = new ZooKeeper(servers, SESSION_MILLISECONDS, event -> {});
    }
    try {
      String first = client.getChildren(path, false).stream()
          .filter(name -> name.startsWith("json.info_"))
          .min(String::compareTo)
          .orElseThrow(() -> new IOException("no master leads"));
      byte[] info = client.getData(path + "/" + first, event -> {
        if (event.getType() == EventType.NodeDeleted) {
          gone.run();
        }
      }, null);
      Matcher address = ADDRESS.matcher(new String(info, UTF_8));
      if (!address.find()) {
        throw new IOException(path + "/" + first + " in ZooKeeper has no address");
      }
      return address.group(1);
    } catch (KeeperException error) {
      throw new IOException("cannot read " + path + " in ZooKeeper: " + error.code(), error);
    }
  }

  void close() throws InterruptedException {
    if (client != null) {
      client.close();
    }
  }
}
