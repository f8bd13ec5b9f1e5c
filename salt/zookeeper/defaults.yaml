# A member of the ZooKeeper ensemble. `settings: {zookeeper: {...}}` of an environment overrides these keys.
packages: [libzookeeper-java, libslf4j-java]
heap: 1g
open_top: false  # true: every client may create and delete nodes below /
java_options: []  # additional lines of jvm.options
data_dir: /var/lib/zookeeper
log_dir: /var/lib/zookeeper-log  # the transaction log; with many writes, use a separate disk
# zoo.cfg.
config:
  tickTime: 2000
  initLimit: 10
  syncLimit: 5
  clientPort: 2181
  secureClientPort: 2281
  serverCnxnFactory: org.apache.zookeeper.server.NettyServerCnxnFactory  # the default cannot use TLS
  ssl.clientAuth: none  # clients have passwords
  maxClientCnxns: 300  # per source address, which agents and schedulers of a host share
  autopurge.snapRetainCount: 5
  autopurge.purgeInterval: 1  # hours; with 0, the server's default, old files fill the disk
  4lw.commands.whitelist: srvr,mntr,ruok,conf  # without those that list the clients
  admin.enableServer: 'false'  # its port 8080 is Marathon's
  tcpKeepAlive: 'true'
  standaloneEnabled: 'true'
  reconfigEnabled: 'false'
  quorumListenOnAllIPs: 'false'
