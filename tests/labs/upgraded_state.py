"""A state of the site that an older release applies, before today's tool upgrades its platform."""

FILES = {
    "defaults.yaml": "text: Welcome\npackages: [coreutils]\n",
    "notice.jinja": "{{ pillar.node.name }}: {{ pillar.site.notice.text }}\n",
    "init.sls": """
install the tools:
  pkg.installed:
    - pkgs: {{ pillar.site.notice.packages | tojson }}

write the notice:
  file.managed:
    - name: /etc/notice
    - source: salt://site/notice/notice.jinja
    - template: jinja

keep each notice:
  cmd.run:
    - name: cat /etc/notice >>/var/lib/notices
    - onchanges: [file: write the notice]
""",
}


class UpgradedState:
    """Create this before the setup of `lab`."""

    def __init__(self, lab):
        self.lab, folder = lab, lab.path.parents[1] / "states" / "notice"
        folder.mkdir(parents=True)
        for name, text in FILES.items():
            (folder / name).write_text(text)
        self._say("first")

    def change(self):
        """The upgrade has not applied it again. Today's tool applies a new setting."""
        self.expect("first")
        self._say("second")
        self.lab.new("cluster", "--only", "salt,site.notice").expect()
        self.expect("first", "second")

    def expect(self, *texts):
        assert self.lab.on("agent-1", "cat /var/lib/notices").splitlines() == [f"agent-1: {text}" for text in texts]
        assert self.lab.on("control-1", "find /etc -maxdepth 1 -name notice") == ""

    def _say(self, text):
        self.lab.topology["states"] = {"notice": {"roles": ["ingress"], "settings": {"text": text}}}
        self.lab.write()
