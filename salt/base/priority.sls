write the slice of background work:
  file.managed:
    - name: /etc/systemd/system/utopia_background.slice
    - source: salt://base/files/utopia_background.slice

reread the slice of background work:
  units.reread:
    - name: base
    - units: [utopia_background.slice]
    - onchanges:
      - file: write the slice of background work
