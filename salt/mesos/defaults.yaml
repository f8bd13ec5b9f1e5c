# Shared by master and agent.
package: utopia-mesos  # name of the package with Mesos
packages: [python3-cryptography]  # from Debian
