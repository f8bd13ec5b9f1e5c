# `systemctl show` and `journalctl --output=json` of systemd 252, with shortened ids. HAProxy 2.6 has an empty list of
# certificates. `top` requires `middle`, which requires `store`. `owner` is not ours, and `slow` runs.
# yamllint disable rule:line-length
haproxy:
  show:
    - "NRestarts=45"
    - "Id=haproxy.service"
    - "Requires=system.slice sysinit.target"
    - "Requisite="
    - "Wants=tmp.mount network-online.target"
    - "BindsTo="
    - "After=systemd-tmpfiles-setup.service network-online.target -.mount systemd-journald.socket basic.target sysinit.target system.slice tmp.mount"
    - "ActiveState=activating"
  journal:
    - {"INVOCATION_ID": "3aa669a8", "MESSAGE": "haproxy.service: Scheduled restart job, restart counter is at 44.", "_PID": "1"}
    - {"INVOCATION_ID": "3aa669a8", "MESSAGE": "Stopped haproxy.service - HAProxy of the edge.", "_PID": "1"}
    - {"INVOCATION_ID": "e94057ea", "MESSAGE": "Starting haproxy.service - HAProxy of the edge...", "_PID": "1"}
    - {"MESSAGE": "[NOTICE]   (557) : haproxy version is 2.6.12-1+deb12u4", "_PID": "557", "_SYSTEMD_INVOCATION_ID": "e94057ea"}
    - {"MESSAGE": "[NOTICE]   (557) : path to executable is /usr/sbin/haproxy", "_PID": "557", "_SYSTEMD_INVOCATION_ID": "e94057ea"}
    - {"MESSAGE": "[ALERT]    (557) : config : Proxy 'https': no SSL certificate specified for bind ':443' at [/etc/haproxy/edge.cfg:7] (use 'crt').", "_PID": "557", "_SYSTEMD_INVOCATION_ID": "e94057ea"}
    - {"MESSAGE": "[ALERT]    (557) : config : Fatal errors found in configuration.", "_PID": "557", "_SYSTEMD_INVOCATION_ID": "e94057ea"}
    - {"INVOCATION_ID": "e94057ea", "MESSAGE": "haproxy.service: Main process exited, code=exited, status=1/FAILURE", "_PID": "1"}
    - {"INVOCATION_ID": "e94057ea", "MESSAGE": "haproxy.service: Failed with result 'exit-code'.", "_PID": "1"}
    - {"INVOCATION_ID": "e94057ea", "MESSAGE": "Failed to start haproxy.service - HAProxy of the edge.", "_PID": "1"}
    - {"INVOCATION_ID": "e94057ea", "MESSAGE": "haproxy.service: Scheduled restart job, restart counter is at 45.", "_PID": "1"}
    - {"INVOCATION_ID": "e94057ea", "MESSAGE": "Stopped haproxy.service - HAProxy of the edge.", "_PID": "1"}
    - {"INVOCATION_ID": "68729e47", "MESSAGE": "Starting haproxy.service - HAProxy of the edge...", "_PID": "1"}
    - {"MESSAGE": "[NOTICE]   (567) : haproxy version is 2.6.12-1+deb12u4", "_PID": "567", "_SYSTEMD_INVOCATION_ID": "68729e47"}
    - {"MESSAGE": "[NOTICE]   (567) : path to executable is /usr/sbin/haproxy", "_PID": "567", "_SYSTEMD_INVOCATION_ID": "68729e47"}
    - {"MESSAGE": "[ALERT]    (567) : config : Proxy 'https': no SSL certificate specified for bind ':443' at [/etc/haproxy/edge.cfg:7] (use 'crt').", "_PID": "567", "_SYSTEMD_INVOCATION_ID": "68729e47"}
    - {"MESSAGE": "[ALERT]    (567) : config : Fatal errors found in configuration.", "_PID": "567", "_SYSTEMD_INVOCATION_ID": "68729e47"}
    - {"INVOCATION_ID": "68729e47", "MESSAGE": "haproxy.service: Main process exited, code=exited, status=1/FAILURE", "_PID": "1"}
    - {"INVOCATION_ID": "68729e47", "MESSAGE": "haproxy.service: Failed with result 'exit-code'.", "_PID": "1"}
    - {"INVOCATION_ID": "68729e47", "MESSAGE": "Failed to start haproxy.service - HAProxy of the edge.", "_PID": "1"}
utopia-router:
  show:
    - "NRestarts=45"
    - "Id=utopia-router.service"
    - "Requires=system.slice sysinit.target"
    - "Requisite="
    - "Wants=tmp.mount network-online.target haproxy.service"
    - "BindsTo="
    - "After=systemd-tmpfiles-setup.service -.mount haproxy.service systemd-journald.socket sysinit.target tmp.mount system.slice systemd-remount-fs.service basic.target network-online.target"
    - "ActiveState=activating"
  journal:
    - {"INVOCATION_ID": "e02ddbc9", "MESSAGE": "utopia-router.service: Failed at step NAMESPACE spawning /bin/sh: No such file or directory", "_PID": "551", "_SYSTEMD_INVOCATION_ID": "e02ddbc9"}
    - {"INVOCATION_ID": "e02ddbc9", "MESSAGE": "utopia-router.service: Control process exited, code=exited, status=226/NAMESPACE", "_PID": "1"}
    - {"INVOCATION_ID": "e02ddbc9", "MESSAGE": "utopia-router.service: Failed with result 'exit-code'.", "_PID": "1"}
    - {"INVOCATION_ID": "e02ddbc9", "MESSAGE": "Failed to start utopia-router.service - Router: from Marathon's applications to HAProxy's configuration.", "_PID": "1"}
    - {"INVOCATION_ID": "e02ddbc9", "MESSAGE": "utopia-router.service: Scheduled restart job, restart counter is at 44.", "_PID": "1"}
    - {"INVOCATION_ID": "e02ddbc9", "MESSAGE": "Stopped utopia-router.service - Router: from Marathon's applications to HAProxy's configuration.", "_PID": "1"}
    - {"INVOCATION_ID": "d2aa5cb3", "MESSAGE": "Starting utopia-router.service - Router: from Marathon's applications to HAProxy's configuration...", "_PID": "1"}
    - {"INVOCATION_ID": "d2aa5cb3", "MESSAGE": "utopia-router.service: Failed to set up mount namespacing: /run/systemd/unit-root/run/haproxy: No such file or directory", "_PID": "561", "_SYSTEMD_INVOCATION_ID": "d2aa5cb3"}
    - {"INVOCATION_ID": "d2aa5cb3", "MESSAGE": "utopia-router.service: Failed at step NAMESPACE spawning /bin/sh: No such file or directory", "_PID": "561", "_SYSTEMD_INVOCATION_ID": "d2aa5cb3"}
    - {"INVOCATION_ID": "d2aa5cb3", "MESSAGE": "utopia-router.service: Control process exited, code=exited, status=226/NAMESPACE", "_PID": "1"}
    - {"INVOCATION_ID": "d2aa5cb3", "MESSAGE": "utopia-router.service: Failed with result 'exit-code'.", "_PID": "1"}
    - {"INVOCATION_ID": "d2aa5cb3", "MESSAGE": "Failed to start utopia-router.service - Router: from Marathon's applications to HAProxy's configuration.", "_PID": "1"}
    - {"INVOCATION_ID": "d2aa5cb3", "MESSAGE": "utopia-router.service: Scheduled restart job, restart counter is at 45.", "_PID": "1"}
    - {"INVOCATION_ID": "d2aa5cb3", "MESSAGE": "Stopped utopia-router.service - Router: from Marathon's applications to HAProxy's configuration.", "_PID": "1"}
    - {"INVOCATION_ID": "0e3b87c8", "MESSAGE": "Starting utopia-router.service - Router: from Marathon's applications to HAProxy's configuration...", "_PID": "1"}
    - {"INVOCATION_ID": "0e3b87c8", "MESSAGE": "utopia-router.service: Failed to set up mount namespacing: /run/systemd/unit-root/run/haproxy: No such file or directory", "_PID": "571", "_SYSTEMD_INVOCATION_ID": "0e3b87c8"}
    - {"INVOCATION_ID": "0e3b87c8", "MESSAGE": "utopia-router.service: Failed at step NAMESPACE spawning /bin/sh: No such file or directory", "_PID": "571", "_SYSTEMD_INVOCATION_ID": "0e3b87c8"}
    - {"INVOCATION_ID": "0e3b87c8", "MESSAGE": "utopia-router.service: Control process exited, code=exited, status=226/NAMESPACE", "_PID": "1"}
    - {"INVOCATION_ID": "0e3b87c8", "MESSAGE": "utopia-router.service: Failed with result 'exit-code'.", "_PID": "1"}
    - {"INVOCATION_ID": "0e3b87c8", "MESSAGE": "Failed to start utopia-router.service - Router: from Marathon's applications to HAProxy's configuration.", "_PID": "1"}
store:
  show:
    - "NRestarts=0"
    - "Id=store.service"
    - "Requires=system.slice sysinit.target"
    - "Requisite="
    - "Wants="
    - "BindsTo="
    - "After=systemd-journald.socket sysinit.target system.slice basic.target"
    - "ActiveState=failed"
  journal:
    - {"INVOCATION_ID": "247b9062", "MESSAGE": "Starting store.service...", "_PID": "1"}
    - {"MESSAGE": "starting", "_PID": "79", "_SYSTEMD_INVOCATION_ID": "247b9062"}
    - {"MESSAGE": "Traceback (most recent call last):", "_PID": "79", "_SYSTEMD_INVOCATION_ID": "247b9062"}
    - {"MESSAGE": "  File \"/opt/store.py\", line 3, in <module>", "_PID": "79", "_SYSTEMD_INVOCATION_ID": "247b9062"}
    - {"MESSAGE": "    raise OSError(\"cannot open postgres://shop:hunter2hunter2@db/shop with API_KEY=k3y-of-a-team\")", "_PID": "79", "_SYSTEMD_INVOCATION_ID": "247b9062"}
    - {"MESSAGE": "OSError: cannot open postgres://shop:hunter2hunter2@db/shop with API_KEY=k3y-of-a-team", "_PID": "79", "_SYSTEMD_INVOCATION_ID": "247b9062"}
    - {"INVOCATION_ID": "247b9062", "MESSAGE": "store.service: Main process exited, code=exited, status=1/FAILURE", "_PID": "1"}
    - {"INVOCATION_ID": "247b9062", "MESSAGE": "store.service: Failed with result 'exit-code'.", "_PID": "1"}
    - {"INVOCATION_ID": "247b9062", "MESSAGE": "Failed to start store.service.", "_PID": "1"}
middle:
  show:
    - "NRestarts=0"
    - "Id=middle.service"
    - "Requires=sysinit.target system.slice store.service"
    - "Requisite="
    - "Wants="
    - "BindsTo="
    - "After=sysinit.target basic.target system.slice systemd-journald.socket store.service"
    - "ActiveState=inactive"
  journal:
    - {"INVOCATION_ID": "", "MESSAGE": "Dependency failed for middle.service.", "_PID": "1"}
    - {"MESSAGE": "middle.service: Job middle.service/start failed with result 'dependency'.", "_PID": "1"}
top:
  show:
    - "NRestarts=0"
    - "Id=top.service"
    - "Requires=middle.service system.slice sysinit.target"
    - "Requisite="
    - "Wants="
    - "BindsTo="
    - "After=middle.service sysinit.target systemd-journald.socket owner.service system.slice basic.target"
    - "ActiveState=inactive"
  journal:
    - {"INVOCATION_ID": "", "MESSAGE": "Dependency failed for top.service.", "_PID": "1"}
    - {"MESSAGE": "top.service: Job top.service/start failed with result 'dependency'.", "_PID": "1"}
owner:
  show:
    - "NRestarts=0"
    - "Id=owner.service"
    - "Requires=system.slice sysinit.target"
    - "Requisite="
    - "Wants="
    - "BindsTo="
    - "After=sysinit.target basic.target systemd-journald.socket system.slice"
    - "ActiveState=failed"
  journal:
    - {"MESSAGE": "error in the script of the owner", "_PID": "76", "_SYSTEMD_INVOCATION_ID": "eb2f3c6c"}
    - {"INVOCATION_ID": "eb2f3c6c", "MESSAGE": "Starting owner.service...", "_PID": "1"}
    - {"INVOCATION_ID": "eb2f3c6c", "MESSAGE": "owner.service: Main process exited, code=exited, status=3/NOTIMPLEMENTED", "_PID": "1"}
    - {"INVOCATION_ID": "eb2f3c6c", "MESSAGE": "owner.service: Failed with result 'exit-code'.", "_PID": "1"}
    - {"INVOCATION_ID": "eb2f3c6c", "MESSAGE": "Failed to start owner.service.", "_PID": "1"}
slow:
  show:
    - "NRestarts=0"
    - "Id=slow.service"
    - "Requires=system.slice sysinit.target"
    - "Requisite="
    - "Wants="
    - "BindsTo="
    - "After=systemd-journald.socket sysinit.target owner.service basic.target system.slice"
    - "ActiveState=active"
  journal:
    - {"INVOCATION_ID": "7d642335", "MESSAGE": "Started slow.service.", "_PID": "1"}
    - {"MESSAGE": "cannot reach the leader yet", "_PID": "77", "_SYSTEMD_INVOCATION_ID": "7d642335"}
