# For each name of `readiness.wait`: the tasks that are repeated until their `answer` is right.
artifact-server:
  - uri: {url: "https://{{ address }}:{{ ports.admin.artifacts }}/healthz", ca_path: &ca /etc/utopia/ca.crt}
    until: answer.status == 200
zookeeper:
  - shell: {cmd: "exec 3<>/dev/tcp/{{ address }}/2181 && printf mntr >&3 && timeout 3 cat <&3", executable: /bin/bash}
    until: answer.stdout is search('zk_server_state.follower|zk_synced_followers.2')
container-names:
  - command: ss -Hlun
    until: "':53 ' in answer.stdout and (':' ~ edge_names_port ~ ' ') in answer.stdout"
docker:
  - command: docker version --format ok
    until: answer.rc == 0
mesos-master:
  - uri: &mesos
      url: http://{{ address }}:5050/metrics/snapshot
      url_username: operator
      url_password: "{{ secrets['mesos-operator'] }}"
      force_basic_auth: true
    until: answer.status == 200 and answer.json['registrar/log/recovered'] | default(0) == 1
  - uri: {<<: *mesos, url: "http://{{ address }}:5050/master/redirect", follow_redirects: none, status_code: 307}
    until: answer.status == 307
mesos-agent:
  - uri:
      url: http://{{ address }}:5051/metrics/snapshot
      url_username: reader
      url_password: "{{ secrets['mesos-reader'] }}"
      force_basic_auth: true
    until: answer.status == 200 and answer.json['slave/registered'] | default(0) == 1
marathon:
  - uri:
      url: https://{{ address }}:{{ ports.marathon.http }}/v2/info
      ca_path: *ca
      url_username: operator
      url_password: "{{ secrets['marathon-operator'] }}"
      force_basic_auth: true
    until: answer.status == 200 and answer.json.leader is truthy and answer.json.frameworkId is truthy
haproxy:
  - &haproxy
    uri: {url: "http://{{ address }}:{{ ports.ingress.http }}/", status_code: [200, 404, 503]}
    until: answer.status > 0
ingress:
  - uri: {url: "https://{{ address }}:{{ ports.ingress.api }}/status", ca_path: *ca}
    until: answer.status == 200
  - *haproxy
