# The package of Fluentd, for shippers and aggregators. It is not in the machine image, which knows no settings of an environment.
include:
  - fluent-package.package
