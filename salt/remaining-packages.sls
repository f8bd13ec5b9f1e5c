install the packages of the remaining roles:
  packages.remaining: []
