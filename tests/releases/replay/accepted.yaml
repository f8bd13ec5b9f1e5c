# Each accepted difference between the record of the latest release and today's code. Any other one fails, and so does a
# line that matches nothing. An entry has `changelog`, which quotes one line of the next release, and the reported `lines`.
# `…` stands for any text.

- changelog: "| `production: true` without a destination |"
  lines: |
    …: json.roles was […], is […"backup"…]
    …: json.nodes[].roles was […], is […"backup"…]
    …: json.rules[].from was […], is […"backup", "operator"]
