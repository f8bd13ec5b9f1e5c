include:
  - utopia-scheduler.config
  - utopia-scheduler.key
  - utopia-scheduler.switch
  - utopia-scheduler.service
