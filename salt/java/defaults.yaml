# Debian's default: Java 17 on Debian 12, Java 21 on Debian 13. Debian maintains no other version there.
package: default-jre-headless  # the Debian package of the runtime
