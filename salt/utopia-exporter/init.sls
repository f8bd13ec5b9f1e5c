include:
  - utopia-exporter.config
  - utopia-exporter.service
  - utopia-exporter.switch
