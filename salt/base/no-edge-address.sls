# This node has lost the role edge-address, or never had it. Unlike other former services, this one must not run on:
# it would hear no other edge, and take the address.
give up the common address of the edges:
  units.stopped:
    - name: edge-address

# It stops with keepalived, but systemctl does not wait for that. Its last step needs its folders.
stop watching this edge:
  units.stopped:
    - name: edge-address-watch
    - require:
      - units: give up the common address of the edges

remove the files of edge-address:
  file.absent:
    - names:
      - /etc/systemd/system/edge-address.service
      - /etc/systemd/system/edge-address-watch.service
      - /etc/systemd/system/haproxy.service.d/edge-address.conf
      - /etc/edge-address
      - /usr/lib/utopia/edge-address
      - /var/lib/edge-address
      - /var/lib/utopia/last-ready/edge-address.files
      - /var/lib/utopia/last-ready/edge-address.watched
      - /var/lib/utopia/restart-needed/edge-address
    - require:
      - units: stop watching this edge
