---
# Empty on purpose: by this file Molecule finds the scenario. The rest is in .config/molecule/config.yml.
