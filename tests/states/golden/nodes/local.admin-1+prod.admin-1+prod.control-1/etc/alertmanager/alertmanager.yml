# managed by Salt - edit salt/alertmanager/files/alertmanager.yml.jinja, or `settings: {alertmanager: {config: ...}}`
{
  "inhibit_rules": [
    {
      "equal": [
        "node"
      ],
      "source_matchers": [
        "alertname=\"NodeDown\""
      ],
      "target_matchers": [
        "alertname!=\"NodeDown\""
      ]
    }
  ],
  "receivers": [
    {
      "name": "nobody"
    }
  ],
  "route": {
    "group_by": [
      "alertname",
      "node"
    ],
    "group_interval": "5m",
    "group_wait": "10s",
    "receiver": "nobody",
    "repeat_interval": "4h",
    "routes": []
  }
}
