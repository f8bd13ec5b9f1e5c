include:
  - utopia-console.config
  - utopia-console.registries
  - utopia-console.service
