---
# A task (over `base`) and the `docker run` line it becomes, or the message it fails with.
# SANDBOX stands for /w/slaves/S/frameworks/F/executors/E/runs/C. `flags` are the executor's.
# `variables` are the lines of the --env-file, without the two of Mesos. `environment` is for docker itself.
base:
  task_id: {value: t1}
  resources:
    - {name: cpus, type: SCALAR, scalar: {value: 0.5}}
    - {name: mem, type: SCALAR, scalar: {value: 64}}
    - {name: ports, type: RANGES, ranges: {range: [{begin: 31000, end: 31001}]}}
  command: {shell: true, value: echo hi}
  container: {type: DOCKER, docker: {image: image/x, network: BRIDGE}}

cases:
  plain shell command:
    line: >-
      run --cpu-shares 512 --memory 67108864
      -v SANDBOX:/mnt/mesos/sandbox --net bridge --entrypoint /bin/sh --name mesos-C
      --label=MESOS_TASK_ID=t1 image/x -c 'echo hi'

  the image's own program, host network by default:
    task: {command: {shell: false}, container: {docker: {image: image/x}}}
    line: >-
      run --cpu-shares 512 --memory 67108864
      -v SANDBOX:/mnt/mesos/sandbox --net host --name mesos-C
      --label=MESOS_TASK_ID=t1 image/x

  program and arguments:
    task: {command: {shell: false, value: prog, arguments: [a, b c]}}
    line: >-
      run --cpu-shares 512 --memory 67108864
      -v SANDBOX:/mnt/mesos/sandbox --net bridge --name mesos-C
      --label=MESOS_TASK_ID=t1 image/x prog a 'b c'

  arguments for the image's entry point:
    task: {command: {shell: false, arguments: [--verbose]}}
    line: >-
      run --cpu-shares 512 --memory 67108864
      -v SANDBOX:/mnt/mesos/sandbox --net bridge --name mesos-C
      --label=MESOS_TASK_ID=t1 image/x --verbose

  all of it at once:
    flags:
      cgroups_enable_cfs: "true"
      task_environment: '{"FROM_HOOK": "h"}'
      default_container_dns: >-
        {"docker": [{"network_mode": "BRIDGE", "dns": {"nameservers": ["192.0.2.1"], "search": ["x.test"], "options": ["ndots:2"]}}]}
    task:
      command:
        shell: true
        value: run me
        environment:
          variables: [{name: Z, value: last one}, {name: A, value: ""}]
      container:
        hostname: my-host
        volumes:
          - {host_path: /data, container_path: /in, mode: RO}
          - {host_path: cache, container_path: /cache, mode: RW}
          - {host_path: /logs, container_path: logs, mode: RW}
        docker:
          image: image/x
          network: BRIDGE
          privileged: true
          port_mappings:
            - {host_port: 31000, container_port: 80}
            - {host_port: 31001, container_port: 53, protocol: udp}
          parameters: [{key: label, value: a=b}, {key: cap-add, value: NET_ADMIN}]
    line: >-
      run --privileged --cpu-shares 512 --cpu-quota 50000 --memory 67108864
      -v /data:/in:ro -v SANDBOX/cache:/cache:rw -v /logs:/mnt/mesos/sandbox/logs:rw -v SANDBOX:/mnt/mesos/sandbox
      --net bridge --hostname my-host --dns=192.0.2.1 --dns-search=x.test --dns-option=ndots:2
      -p 31000:80/tcp -p 31001:53/udp --entrypoint /bin/sh --name mesos-C --label=MESOS_TASK_ID=t1
      --label=a=b --cap-add=NET_ADMIN image/x -c 'run me'
    variables: [A=, FROM_HOOK=h, Z=last one]

  the task's own name servers win over the agent's:
    flags: {default_container_dns: '{"docker": [{"network_mode": "BRIDGE", "dns": {"nameservers": ["192.0.2.1"]}}]}'}
    task: {container: {docker: {image: image/x, network: BRIDGE, parameters: [{key: dns, value: 192.0.2.9}]}}}
    has: [--dns=192.0.2.9]
    has_not: [--dns=192.0.2.1]

  name servers of another kind of network:
    flags: {default_container_dns: '{"docker": [{"network_mode": "HOST", "dns": {"nameservers": ["192.0.2.1"]}}]}'}
    has_not: [--dns=192.0.2.1]

  a network of the user's:
    task: {container: {network_infos: [{name: backend}], docker: {image: image/x, network: USER}}}
    has: [--net, backend]

  no network:
    task: {container: {docker: {image: image/x, network: NONE}}}
    has: [--net, none]

  the least of everything:
    task:
      resources:
        - {name: cpus, type: SCALAR, scalar: {value: 0.001}}
        - {name: mem, type: SCALAR, scalar: {value: 1}}
    has: [--cpu-shares, "2", --memory, "33554432"]

  limits above the request:
    task: {limits: {cpus: {value: 2}, mem: {value: 128}}}
    has: [--cpu-quota, "200000", --memory-reservation, "67108864", --memory, "134217728"]

  no limits at all:
    task: {limits: {cpus: {value: Infinity}, mem: {value: Infinity}}}
    has: [--memory-reservation]
    has_not: [--memory, --cpu-quota]

  a volume of a driver:
    task:
      container:
        volumes:
          - {container_path: /d, mode: RW, source: {type: DOCKER_VOLUME, docker_volume: {driver: nfs, name: share}}}
    has: ["share:/d:rw", --volume-driver=nfs]

  an anonymous volume:
    task: {container: {volumes: [{container_path: /d, mode: RW}]}}
    has: [/d]

  a secret is not an argument:
    task:
      command:
        shell: true
        value: x
        environment:
          variables: [{name: KEY, type: SECRET, secret: {type: VALUE, value: {data: c2VjcmV0}}}]
    has_not: [-e, KEY=secret]
    variables: [KEY=secret]

  what the file cannot hold goes through the environment:
    task:
      command:
        environment: {variables: [{name: PEM, value: "a\nb"}, {name: CR, value: "a\r"}, {name: "#x y", value: z}]}
    has: [-e, PEM, CR, "#x y"]
    environment: {PEM: "a\nb", CR: "a\r", "#x y": z}

  a parameter with a variable is no argument, and wins:
    task:
      command: {environment: {variables: [{name: A, value: lost}]}}
      container:
        docker:
          image: image/x
          parameters: [{key: env, value: A=b=c}, {key: env=HOME, value: /app}, {key: env, value: BARE}]
    has: [--env=BARE]
    has_not: [--env=A=b=c, --env=HOME=/app]
    variables: [A=b=c, HOME=/app]

  a parameter never changes docker itself:
    task: {container: {docker: {image: image/x, parameters: [{key: env, value: "LD_PRELOAD=a\nb"}]}}}
    has: ["LD_PRELOAD=a\nb"]

  a NUL byte:
    task: {command: {environment: {variables: [{name: A, value: "hush\0"}]}}}
    fails: The variable 'A' contains a NUL byte

  a secret by reference:
    task:
      command:
        environment: {variables: [{name: KEY, type: SECRET, secret: {type: REFERENCE, reference: {name: a}}}]}
    fails: "Secrets by reference are not possible in Docker tasks: KEY"

  ports without a bridge:
    task: {container: {docker: {image: image/x, port_mappings: [{host_port: 31000, container_port: 80}]}}}
    fails: Port mappings are only supported for bridge and user-defined networks

  ports that were not offered:
    task:
      resources: []
      container: {docker: {image: image/x, network: BRIDGE, port_mappings: [{host_port: 31000, container_port: 80}]}}
    fails: Port mappings require port resources

  a port that is not among those offered:
    task: {container: {docker: {image: image/x, network: BRIDGE, port_mappings: [{host_port: 80, container_port: 80}]}}}
    fails: "Port mapping of host port 80: the port is not among the task's resources"

  host name and host network:
    task: {container: {hostname: h, docker: {image: image/x, network: HOST}}}
    fails: Unable to set hostname with host network mode

  two relative paths:
    task: {container: {volumes: [{host_path: a, container_path: b}]}}
    fails: "Both host_path 'a' and container_path 'b' of a volume are relative"

  a user network without a name:
    task: {container: {docker: {image: image/x, network: USER}}}
    fails: Network USER needs the network's name in network_infos

  two networks:
    task: {container: {network_infos: [{name: a}, {name: b}], docker: {image: image/x, network: USER}}}
    fails: A Docker task can be in one network only, but has several network_infos

  two volume drivers:
    task:
      container:
        docker: {image: image/x, network: BRIDGE, volume_driver: other}
        volumes:
          - {container_path: /d, source: {type: DOCKER_VOLUME, docker_volume: {driver: nfs, name: share}}}
    fails: The volumes of a Docker task can have one driver only, not nfs, other
