# Documented commands that no sequence has, by the reason. A line also stands for its calls with more options.
needs real hosts:
  - bootstrap backup
  - bootstrap cluster
  - bootstrap destroy
  - bootstrap diagnose
  - bootstrap diff
  - bootstrap lock
  - bootstrap node
  - bootstrap preflight
  - bootstrap recovery
  - bootstrap restore
  - bootstrap rotate
  - bootstrap ssh
  - bootstrap state
  - bootstrap status
  - bootstrap tunnel
  - bootstrap uninstall
  - bootstrap upgrade
  - bootstrap verify
downloads or reads the real packages:
  - bootstrap artifacts fetch
  - bootstrap artifacts import
  - bootstrap artifacts mirror
  - bootstrap artifacts verify
needs the real data folders of hosts:
  - utopia data accept --may-be-empty
  - utopia data move
  - utopia data remove --former
  - utopia data rescue
  - utopia database accept
  - utopia database move
needs the backup service and real hosts:
  - utopia data backup
  - utopia data backups
  - utopia data restore
  - utopia database backup
  - utopia database backups
  - utopia database restore
needs real containers:
  - utopia database import
  - utopia database switch
  - utopia run
needs the registries of two environments:
  - utopia deploy --from
needs a real ZooKeeper and HAProxy:
  - utopia certificate
calls a server outside the platform:
  - utopia webhook test
its result depends on how far the set has come:
  - utopia rollback --stop-set
