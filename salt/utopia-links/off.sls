stop utopia-links:
  units.stopped:
    - name: utopia-links

remove the packet rules of utopia-links:
  cmd.run:
    - name: if nft list chain inet utopia-links calls; then nft delete table inet utopia-links; fi
    - onchanges:
      - units: stop utopia-links

remove the files of utopia-links:
  file.absent:
    - names:
      - /etc/utopia-links
      - /etc/systemd/system/utopia-links.service
      - /var/lib/utopia-links
      - /run/utopia-links
    - require:
      - cmd: remove the packet rules of utopia-links
